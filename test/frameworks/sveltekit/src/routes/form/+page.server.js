export const actions = { default: () => ({ isSaved: true }) };
