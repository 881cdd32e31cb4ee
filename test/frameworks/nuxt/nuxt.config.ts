export default defineNuxtConfig({
  compatibilityDate: "2025-07-15",
  app: { head: { link: [{ rel: "icon", href: "data:," }] } },
  // The settings of the guide
});
