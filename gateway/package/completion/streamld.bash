# Completion for bash. It reads the commands and options from the program's help.

_streamld() {
    local cur prev words cword
    _init_completion -n := || return
    if ((cword == 1)); then
        mapfile -t COMPREPLY < <(compgen -W "$("$1" --help 2>/dev/null | sed -nE 's/^  ([a-z-]+) .*/\1/p')" -- "$cur")
    elif [[ $cur == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W "$(_parse_help "$1" "${words[1]} --help")" -- "$cur")
    else
        _filedir
    fi
}
complete -F _streamld streamld
