import { single } from '../options/options.ts';
import { defineCommand } from './command.ts';

/** The scripts pass this before the words typed so far. */
export const COMPLETION_REQUEST = '--get-yargs-completions';

/** yargs formats the candidates for `$SHELL`, which names the login shell and not the running one. */
const SCRIPTS = {
  bash: `_rollcall() {
  local candidates
  candidates=$(SHELL=bash rollcall ${COMPLETION_REQUEST} "\${COMP_WORDS[@]}")
  COMPREPLY=($(compgen -W "$candidates" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o bashdefault -o default -F _rollcall rollcall
`,
  zsh: `#compdef rollcall
_rollcall() {
  local -a candidates
  candidates=(\${(f)"$(SHELL=zsh rollcall ${COMPLETION_REQUEST} "\${words[@]}")"})
  _describe rollcall candidates || _files
}
compdef _rollcall rollcall
`,
};

export const completion = defineCommand({
  usage: 'completion [shell]',
  summary: 'Print a shell completion script',
  details: [],
  options: {
    shell: single<keyof typeof SCRIPTS>({
      description: 'bash or zsh; by default, your login shell',
      allowed: 'bash or zsh',
      read: (text) => (text === 'bash' || text === 'zsh' ? text : undefined),
    }),
  },
  examples: [['Enable completion in bash', 'rollcall completion bash >> ~/.bashrc']],
  locks: false,
  async run({ shell = loginShell() }, { stdout }) {
    stdout.write(SCRIPTS[shell]);
  },
});

function loginShell(): keyof typeof SCRIPTS {
  return /zsh/.test(`${process.env['SHELL']} ${process.env['ZSH_NAME']}`) ? 'zsh' : 'bash';
}
