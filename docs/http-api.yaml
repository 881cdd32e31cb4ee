openapi: 3.1.0
info:
  title: HTTP API of Simurgh
  version: 0.8.0
  description: Publishes to clients, disconnects users, revokes tokens, reads who is present, and uses rooms.
  license: { name: MIT, identifier: MIT }
servers:
  - url: "{node}/api"
    variables:
      { node: { default: "http://127.0.0.1:4100", description: Address of the health port of any node } }
security: [{ key: [] }]

paths:
  /broadcast:
    post:
      operationId: broadcast
      summary: Sends each message to the clients in its topic, in order.
      parameters:
        - name: Idempotency-Key
          in: header
          description: A request with the same key is done once.
          schema: { type: string, minLength: 1, maxLength: 255 }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [messages]
              properties:
                messages:
                  { type: array, minItems: 1, maxItems: 100, items: { $ref: "#/components/schemas/Message" } }
      responses:
        "202": { $ref: "#/components/responses/Accepted" }
        default: { $ref: "#/components/responses/Error" }
  /disconnect:
    post:
      operationId: disconnect
      summary: Closes the connections with this socket id.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id]
              properties: { id: { type: string, minLength: 1, examples: ["user:42"] } }
      responses:
        "202": { $ref: "#/components/responses/Accepted" }
        default: { $ref: "#/components/responses/Error" }
  /revoke:
    post:
      operationId: revoke
      summary: Revokes the tokens of a user or a socket, or one token.
      parameters:
        - {
            name: wait,
            in: query,
            description: Answer when the revocation is stored and a new token is valid,
            schema: { type: boolean },
          }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                user: { type: string, minLength: 1 }
                socketId: { type: string, minLength: 1 }
                tokenId: { type: string, minLength: 1 }
                issuedBefore: { type: string, format: date-time }
              oneOf: [{ required: [user] }, { required: [socketId] }, { required: [tokenId] }]
      responses:
        "200":
          description: With `wait`. `stored` is false if the nodes have the memory store.
          content:
            application/json:
              schema:
                type: object
                required: [stored]
                additionalProperties: false
                properties:
                  stored: { type: boolean }
        "202": { $ref: "#/components/responses/Accepted" }
        default: { $ref: "#/components/responses/Error" }
  /presence/{topic}:
    get:
      operationId: presence
      summary: Returns who is in a topic, ordered by key.
      parameters:
        - $ref: "#/components/parameters/Topic"
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - { name: after, in: query, description: "`next` of the previous page", schema: { type: string } }
        - name: presence
          in: query
          description: Name of the presence, if there are several
          schema: { type: string }
      responses:
        "200":
          description: One page
          content:
            application/json:
              schema:
                type: object
                required: [count, presences]
                additionalProperties: false
                properties:
                  count:
                    type: object
                    required: [keys, metas]
                    properties: { keys: { type: integer }, metas: { type: integer } }
                  presences:
                    type: object
                    additionalProperties:
                      type: object
                      required: [metas]
                      properties: { metas: { type: array, minItems: 1, items: { type: object } } }
                  next: { type: string, description: Missing on the last page }
        default: { $ref: "#/components/responses/Error" }
  /history/{topic}:
    get:
      operationId: history
      summary: Returns the messages of a topic that are kept.
      parameters:
        - $ref: "#/components/parameters/Topic"
        - name: since
          in: query
          description: A position, or a negative number for the last messages
          schema: { type: string, default: "-50" }
      responses:
        "200":
          description: The messages, the oldest first
          content:
            application/json:
              schema:
                type: object
                required: [messages, recovered, position]
                additionalProperties: false
                properties:
                  messages:
                    type: array
                    items:
                      type: object
                      required: [event, payload, position]
                      additionalProperties: false
                      properties:
                        { event: { type: string }, payload: { type: object }, position: { type: string } }
                  recovered:
                    { type: boolean, description: "False: some messages after `since` are not kept any more" }
                  position: { type: string, description: The position after the last message }
        default: { $ref: "#/components/responses/Error" }
  /nodes:
    get:
      operationId: nodes
      summary: Returns all nodes of the cluster.
      responses:
        "200":
          description: The nodes
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                additionalProperties: false
                properties:
                  nodes: { type: array, minItems: 1, items: { $ref: "#/components/schemas/Node" } }
        default: { $ref: "#/components/responses/Error" }
  /call/{topic}:
    post:
      operationId: call
      summary: Runs an action of a room. Needs a key.
      parameters:
        - $ref: "#/components/parameters/Topic"
        - name: Idempotency-Key
          in: header
          description: Calls of an action with the same key count once within 120 s, and get the first reply.
          schema: { type: string, minLength: 1, maxLength: 255 }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action]
              properties:
                action: { type: string, minLength: 1, examples: [bid] }
                payload: { description: "Any JSON value. Default: an empty object" }
                assigns:
                  { type: object, description: What the action gets in place of the assigns of a client }
                only:
                  {
                    enum: [new, existing],
                    description: Limits the call to a room that it begins or to one that exists,
                  }
      responses:
        "200":
          description: The reply of the action
          content:
            application/json:
              schema:
                type: object
                required: [status]
                additionalProperties: false
                properties:
                  status: { type: string, description: "`ok`: the change is stored", examples: [ok, error] }
                  response: { description: Missing if the action returns nothing }
        default: { $ref: "#/components/responses/Error" }
  /state/{topic}:
    get:
      operationId: state
      summary: Returns the whole state of a room, without its view. Needs a key.
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200":
          description: The newest state
          content:
            application/json:
              schema:
                type: object
                required: [state]
                additionalProperties: false
                properties: { state: { description: Any JSON value } }
        default: { $ref: "#/components/responses/Error" }

  /rooms/list:
    get:
      operationId: listRooms
      summary: Lists a page of rooms. Needs a key with the action rooms/list.
      parameters:
        - $ref: "#/components/parameters/Pattern"
        - $ref: "#/components/parameters/Cursor"
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - name: idleForMs
          in: query
          description: Only rooms without members, timers and tasks, whose last commit is at least this old
          schema: { type: integer, minimum: 1000 }
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RoomList" }
        default: { $ref: "#/components/responses/Error" }

  /rooms/show/{topic}:
    get:
      operationId: showRoom
      summary: Returns the state, members, timers and tasks of a room. Needs a key with the action rooms/show.
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RoomDetails" }
        default: { $ref: "#/components/responses/Error" }

  /rooms/export:
    get:
      operationId: exportRooms
      summary: Exports a page of rooms. Needs a key with the action rooms/export.
      parameters:
        - $ref: "#/components/parameters/Pattern"
        - $ref: "#/components/parameters/Cursor"
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RoomExport" }
        default: { $ref: "#/components/responses/Error" }

  /rooms/import:
    post:
      operationId: importRooms
      summary: Stores the rooms of an export. Needs a key with the action rooms/import.
      parameters:
        - $ref: "#/components/parameters/Pattern"
        - { name: replace, in: query, schema: { type: boolean, default: false } }
      requestBody:
        required: true
        content:
          application/jsonl: { schema: { type: string } }
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ImportResult" }
        "422":
          description: Some lines have failed. The others were imported.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ImportResult" }
        default: { $ref: "#/components/responses/Error" }

  /rooms/set/{topic}:
    post:
      operationId: setRoom
      summary: Replaces the state of a room. Needs a key with the action rooms/set.
      parameters:
        - $ref: "#/components/parameters/Topic"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [state]
              properties:
                state: { description: Any JSON value }
                stateVersion: { type: integer }
                ifRevision: { type: integer }
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { type: object, required: [revision], properties: { revision: { type: integer } } }
        default: { $ref: "#/components/responses/Error" }

  /rooms/erase/{topic}:
    post:
      operationId: eraseRoom
      summary: Removes a room, its log and its history. Needs a key with the action rooms/erase.
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { type: object, required: [hadRoom], properties: { hadRoom: { type: boolean } } }
        default: { $ref: "#/components/responses/Error" }

  /rooms/retry:
    post:
      operationId: retryRooms
      summary: Starts timers and tasks again that were given up. Needs a key with the action rooms/retry.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [pattern]
              properties:
                pattern: { type: string }
                name: { type: string }
                key: { type: string }
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { type: object, required: [retried], properties: { retried: { type: integer } } }
        default: { $ref: "#/components/responses/Error" }

  /rooms/resolve:
    post:
      operationId: resolveRooms
      summary: Reloads or overwrites restored rooms, or gives up saves that have failed. Needs a key with the action rooms/resolve.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [pattern, choice]
              properties:
                pattern: { type: string }
                choice: { type: string, enum: [reload, overwrite, give-up] }
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: { type: object, required: [resolved], properties: { resolved: { type: integer } } }
        default: { $ref: "#/components/responses/Error" }

components:
  securitySchemes:
    key: { type: http, scheme: bearer }
  parameters:
    Pattern: { name: pattern, in: query, schema: { type: string, default: "*", examples: ["game:*"] } }
    Cursor: { name: cursor, in: query, description: That of the page before, schema: { type: string } }
    Topic:
      name: topic
      in: path
      required: true
      description: A proxy may decode a slash in it. Then leave this part of the path out, and pass the query parameter `topic`.
      schema: { type: string, examples: ["chat:lobby"] }
  responses:
    Accepted: { description: The request was accepted. Delivery is at most once. }
    Error:
      description: Nothing was done, except with the codes `failed`, `not_kept`, `revocation_not_stored` and `room_unavailable`, and a 409 from /revoke.
      headers:
        Retry-After: { description: "With 429: the seconds to wait", schema: { type: integer } }
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
  schemas:
    Message:
      type: object
      required: [topic, event, payload]
      properties:
        topic: { type: string, minLength: 1, examples: ["chat:lobby"] }
        event: { type: string, minLength: 1, not: { pattern: "^phx_" } }
        payload: { type: object }
    Node:
      type: object
      required: [name, stage]
      additionalProperties: false
      properties:
        name: { type: string }
        stage: { enum: [starting, ready, draining] }
        connections: { type: integer }
        eventLoop: { type: number, description: "Event loop utilization, 0 to 1" }
        rssBytes: { type: integer, description: Resident memory }
        queuedBytes: { type: integer, description: Bytes that wait for slow clients }
        publishLagMs: { type: number, description: Time until a broadcast reaches another node }
    RoomPage:
      type: object
      required: [cursor, unreadable]
      properties:
        cursor: { type: [string, "null"], description: Null on the last page }
        unreadable:
          { type: array, items: { type: string }, description: A message for each room that the page lacks }
    RoomList:
      allOf: [{ $ref: "#/components/schemas/RoomPage" }]
      required: [rooms]
      properties:
        rooms: { type: array, items: { $ref: "#/components/schemas/RoomSummary" } }
    RoomExport:
      allOf: [{ $ref: "#/components/schemas/RoomPage" }]
      required: [lines]
      properties:
        lines: { type: string, description: JSON Lines }
    RoomSummary:
      type: object
      required: [topic, hasEnded, bytes, stateVersion, revision, changedAtMs, givenUp]
      properties:
        topic: { type: string }
        hasEnded: { type: boolean, description: Only tasks of the room are left }
        isOnHold: { type: boolean, description: Set while a restored room waits for rooms/resolve }
        bytes: { type: integer }
        stateVersion: { type: integer }
        revision: { type: integer }
        changedAtMs: { type: integer }
        givenUp: { type: integer, description: Timers and tasks that were given up }
    RoomDetails:
      allOf: [{ $ref: "#/components/schemas/RoomSummary" }]
      required: [state, members, jobs]
      properties:
        state: { description: Any JSON value }
        members:
          type: array
          items:
            type: object
            properties:
              id: { type: string }
              user: { type: string }
              assigns: { type: object }
              leavesAtMs: { type: [integer, "null"], description: Null while the member is connected }
        jobs:
          type: array
          description: The timers and tasks
          items:
            type: object
            properties:
              name: { type: string }
              key: { type: string }
              status: { enum: [waiting, running, given up] }
              atMs: { type: [integer, "null"], description: "When it is due, or was given up" }
              attempts: { type: integer }
              lastError: { type: [string, "null"] }
    ImportResult:
      type: object
      required: [imported, skipped, failed, failures]
      properties:
        imported: { type: integer }
        skipped: { type: integer }
        skippedTopics: { type: array, items: { type: string }, description: The first 100 }
        failed: { type: integer }
        failures:
          type: array
          items: { type: object, properties: { line: { type: integer }, reason: { type: string } } }
        revocations: { type: integer, description: "How many users, sockets and tokens the export revokes" }
        revokedBeforeMs: { type: integer, description: The export revokes all tokens issued before this time }
    Error:
      type: object
      required: [error, message]
      additionalProperties: false
      properties:
        error: { type: string, description: "Stable, for programs", examples: [invalid_body] }
        message: { type: string, description: For people }
