import { channel } from "simurgh";

export const game = channel<object, { name: string }>()
  .state(() => ({ deck: [3, 1, 2], hands: [] as { player: string; cards: number[] }[] }))
  .join(() => {})
  .view(({ deck, hands }, { name }) => ({
    cardsLeft: deck.length,
    own: hands.find(({ player }) => player === name)?.cards ?? [],
  }));
