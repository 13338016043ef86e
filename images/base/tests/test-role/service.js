// Logs its arguments, directory and environment, then runs until SIGTERM. The service named in
// TEST_IGNORES_TERM ignores that signal.
const args = process.argv.slice(2);
setInterval(() => {}, 1000);
process.on('SIGTERM', () => {
  process.stdout.write(`stopping at ${Date.now()}\n`);
  if (process.env.TEST_IGNORES_TERM !== args[0]) process.exit(0);
});
process.stdout.write(`${JSON.stringify({ args, directory: process.cwd(), environment: process.env })}\n`);
