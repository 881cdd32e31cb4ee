/** Hosting platforms, each with a variable that it sets in every instance. */
const platforms = {
  "Fly.io": "FLY_MACHINE_ID",
  Railway: "RAILWAY_REPLICA_ID",
  Render: "RENDER",
  Heroku: "DYNO",
  "Cloud Run": "K_SERVICE",
  "Amazon ECS": "ECS_CONTAINER_METADATA_URI_V4",
};

/** The hosting platform that runs this process, if it is a known one. */
export function currentPlatform(): string | undefined {
  return Object.entries(platforms).find(([, variable]) => process.env[variable])?.[0];
}
