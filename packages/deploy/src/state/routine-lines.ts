/** The lines of a healthy cluster that `logs` hides by default. */

const ROUTINE = [
  // Serf's banner and its routine lines.
  /^serf: (?!.*([Ee]rror|\[(ERR|WARN)))|^serf: .*Serf shutdown detected/,
  // Members that come and go as planned.
  /^\{(?!.*"(failed"|refused":"(?!it has not announced))).*"msg":"membership"\}/,
  /^\{"level":"info".*"msg":"((waiting for|connected to) the Serf agent|joined the cluster)"\}/,
  // They can cause a reload, which the handler logs in one line.
  /^haproxy: \[NOTICE\] +\(\d+\) : (Reloading HAProxy|New worker|haproxy version is|path to executable)/,
  /^haproxy: \[WARNING\] +\(\d+\) : (Proxy \S+ stopped \(|Former worker \S+ exited with code 0 )/,
];

export function isRoutine(line: string): boolean {
  return ROUTINE.some((each) => each.test(line));
}
