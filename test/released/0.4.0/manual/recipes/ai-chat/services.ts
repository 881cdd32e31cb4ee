// services.ts
/** Any model of the SDK. A name uses its gateway, which reads AI_GATEWAY_API_KEY. */
export const model = "openai/gpt-5";

/** The shop checks that the order is the user's, and refunds once for each key. */
export async function refund(user: string, order: string, key: string) {
  const response = await fetch(`${process.env.SHOP_URL}/refunds`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ user, order, idempotencyKey: key }),
    signal: AbortSignal.timeout(30_000),
  });
  if (!response.ok) throw new Error(`The shop has answered with ${response.status}.`);

  return `Order ${order} is refunded.`;
}
