# Bash completion for `parley`. Commands, subcommands and options are parsed from the output of `parley help`.

_parley_nodes() { # DIR: prints the node names of the cluster in DIR
    "${COMP_WORDS[0]}" config nodes "$1/cluster.conf" 2>/dev/null | awk '$2 != "operator" { print $1 }'
}

_parley() {
    local parley=${COMP_WORDS[0]} word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
    local at=1 help value='' choice='' i data=data
    COMPREPLY=()
    [ "${COMP_WORDS[1]}" = help ] && at=2
    if [ "$COMP_CWORD" -eq "$at" ]; then
        mapfile -t COMPREPLY < <(compgen -W "$("$parley" help 2>/dev/null | awk '/^  / { print $1 }')" -- "$word")
        return
    fi
    local command=${COMP_WORDS[at]}
    help=$("$parley" help "$command" 2>/dev/null) || return 0
    # Subcommands appear in help lines such as `usage: parley config check FILE | show FILE` or `parley push keys FILE: …`.
    local words
    words=$(sed -nE "s/^(usage: )?parley $command //p" <<<"$help" | sed 's/ | /\n/g' | grep -oE '^[a-z][a-z-]+')
    if [ "$COMP_CWORD" -gt $((at + 1)) ] && grep -qxF -- "${COMP_WORDS[at + 1]}" <<<"$words"; then
        local more
        more=$("$parley" "$command" "${COMP_WORDS[at + 1]}" --help 2>/dev/null) && help=$more
        words=
        case "$command ${COMP_WORDS[at + 1]}" in
        'cluster drain' | 'cluster '*-store | 'cluster transfer-leader') choice=NODE ;;
        esac
    fi
    value=$(awk -v option="$before" '$1 == option && !/^  --[a-z-]+  / { print $2; exit }' <<<"$help")
    for ((i = at + 1; i < COMP_CWORD; i++)); do
        [ "${COMP_WORDS[i]}" = --data ] && data=${COMP_WORDS[i + 1]}
    done
    case "$before $value" in
    '--node '* | *' NODE') choice=NODE ;;
    '--protocol '*) choice=PROTOCOL ;;
    *' DIR' | *' FILE') choice=FILE ;;
    *' '?*) return 0 ;; # a free-form value cannot be completed
    *) [[ "$word" == -* ]] && choice='' ;;
    esac
    case "$choice" in
    NODE) words=$(_parley_nodes "$data") ;;
    PROTOCOL) words='json protobuf' ;;
    FILE) words='' ;;
    *) [[ "$word" == -* ]] && words=$(awk '/^  --/ { print $1 }' <<<"$help") ;;
    esac
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
    if [ ${#COMPREPLY[@]} -eq 0 ] && [[ "$word" != -* ]]; then
        compopt -o default 2>/dev/null # fall back to file names
    fi
}

complete -F _parley parley
