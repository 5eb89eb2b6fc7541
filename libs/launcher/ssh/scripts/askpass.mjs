// Passes a prompt of ssh to the supervisor, and prints the answer. See SSH_ASKPASS in ssh(1), and src/control/messages.ts.
import { connect } from 'node:net';

const { DAS_ASKPASS_FOLDER: folder, DAS_ASKPASS_TICKET: ticket, SSH_ASKPASS_PROMPT: style } = process.env;
// The path of a socket has at most 107 bytes.
process.chdir(folder);
const socket = connect('control').setEncoding('utf8');
socket.write(`${JSON.stringify({ kind: 'ask', ticket, text: process.argv[2].slice(0, 4_000), style })}\n`);
let reply = '';
for await (const text of socket) reply += text;
if (reply === '') process.exitCode = 1;
else console.log(JSON.parse(reply).text);
