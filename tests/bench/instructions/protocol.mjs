// As much of PostgreSQL's protocol as it takes to tell its statements and answers apart.

/** @param {Buffer} message */
export const typeOf = (message) => String.fromCharCode(message[0]);

/** @param {Buffer} message */
const stringsOf = (message) => message.toString('latin1', 5).split('\0', 2);

/** @param {Buffer} message @returns {string} the name under which it prepares a text, or '' */
export const namePrepared = (message) => (typeOf(message) === 'P' ? stringsOf(message)[0] : '');

/** @param {Buffer} message @returns {string} the name of the prepared text that it runs, or '' */
export const nameRun = (message) => (typeOf(message) === 'B' ? stringsOf(message)[1] : '');

/** @param {string} lastTypes of the messages that end a group @param {number} typeBytes of the first message
 * @param {(group: Buffer, messages: Buffer[]) => void} receive @returns {(data: Buffer) => void} */
function onGroups(lastTypes, typeBytes, receive) {
  let rest = Buffer.alloc(0), messages = [];
  return (data) => {
    rest = Buffer.concat([rest, data]);
    while (rest.length >= typeBytes + 4 && rest.length >= typeBytes + rest.readUInt32BE(typeBytes)) {
      const message = rest.subarray(0, typeBytes + rest.readUInt32BE(typeBytes));
      messages.push(message);
      if (typeBytes === 0 || lastTypes.includes(typeOf(message))) {
        receive(Buffer.concat(messages), messages);
        messages = [];
      }
      [rest, typeBytes] = [rest.subarray(message.length), 1];
    }
  };
}

/** Makes a listener for what a client sends. The session's start, which has no type, counts as a statement. Any other ends with Sync or Query.
 * @param {(statement: Buffer, messages: Buffer[]) => void} receive */
export const onStatements = (receive) => onGroups('SQ', 0, receive);

/** Makes a listener for what the server sends. An answer ends with ReadyForQuery. @param {(answer: Buffer, messages: Buffer[]) => void} receive */
export const onAnswers = (receive) => onGroups('Z', 1, receive);
