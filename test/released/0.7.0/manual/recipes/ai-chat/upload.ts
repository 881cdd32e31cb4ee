// upload.ts
import type { FileUIPart } from "ai";

export async function upload(file: File): Promise<FileUIPart> {
  const response = await fetch("/api/files", { method: "POST", body: file });
  if (!response.ok) throw new Error(`The upload failed with status ${response.status}.`);

  const { url } = await response.json();
  return { type: "file", url, mediaType: file.type, filename: file.name };
}
