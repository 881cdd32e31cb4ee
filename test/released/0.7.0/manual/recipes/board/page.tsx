// page.tsx
import { type DragEvent, memo } from "react";
import { createRoot } from "react-dom/client";
import { board, moveCard } from "./board.js";
import { type Lane, laneNames } from "./lanes.js";

function drop(event: DragEvent, lane: Lane, beforeId: number | null) {
  event.preventDefault();
  event.stopPropagation();

  const id = Number(event.dataTransfer.getData("text/plain"));
  moveCard({ id, lane, beforeId }).catch((error) => alert(error.message));
}

const Card = memo(({ id, lane, title }: { id: number; lane: Lane; title?: string }) => (
  <p
    draggable
    onDragStart={(event) => event.dataTransfer.setData("text/plain", String(id))}
    onDrop={(event) => drop(event, lane, id)}
  >
    {title}
  </p>
));

const root = createRoot(document.body.appendChild(document.createElement("main")));

board.onState(({ lanes, titles }) => {
  root.render(
    laneNames.map((lane) => (
      <section
        key={lane}
        onDragOver={(event) => event.preventDefault()}
        onDrop={(event) => drop(event, lane, null)}
      >
        <h2>{lane}</h2>
        {lanes[lane].map((id) => (
          <Card key={id} id={id} lane={lane} title={titles[id]} />
        ))}
      </section>
    )),
  );
});
board.join().catch((error) => root.render(error.message));
