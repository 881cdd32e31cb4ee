import { channel } from "simurgh";

type Game = { deck: number[]; hands: { player: string; cards: number[] }[] };

export const game = channel<object, { name: string }>()
  .state((): Game => ({ deck: [3, 1, 2], hands: [] }), { idleMs: 86_400_000 })
  .join(() => {})
  .view(({ deck, hands }, { name }) => ({
    cardsLeft: deck.length,
    hand: hands.find(({ player }) => player === name)?.cards ?? [],
  }));
