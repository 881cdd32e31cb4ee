// services.ts
/** Any SDK model. A string uses the SDK's gateway, which reads AI_GATEWAY_API_KEY. */
export const model = "openai/gpt-5";

/** The shop checks that the user owns the order and refunds once per key. */
export async function refund(user: string, order: string, key: string) {
  const response = await fetch(`${process.env.SHOP_URL}/refunds`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ user, order, idempotencyKey: key }),
    signal: AbortSignal.timeout(30_000),
  });
  if (!response.ok) throw new Error(`The shop responded with ${response.status}.`);

  return `Order ${order} is refunded.`;
}
