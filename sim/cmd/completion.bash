# Completion of quorate in bash. `quorate --complete` supplies the candidates.
# shellcheck shell=bash

# Sets `words` to the command line up to the cursor, without quotes. bash has also split it at = and :.
_quorate_words() {
    local line=${COMP_LINE:0:COMP_POINT} part blanks
    words=()
    for part in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
        blanks=${line%%[![:space:]]*}
        line=${line:${#blanks}}
        part=${line:0:${#part}}
        line=${line:${#part}}
        if [[ -n $blanks || ${#words[@]} -eq 0 ]]; then
            words+=("")
        fi
        words[${#words[@]} - 1]+=${part//[\\\"\']/}
    done
}

_quorate() {
    local words kept files candidate candidates=() replaced=${2//\\/}
    COMPREPLY=()
    if [[ $3 == *[\<\>] ]]; then
        compopt -o default
        return
    fi
    _quorate_words
    {
        IFS= read -r kept
        read -r files
        while IFS=$'\t' read -r candidate _; do
            candidates+=("$candidate")
        done
    } < <("${words[0]/#\~\//$HOME/}" --complete "${words[@]:1}" 2>/dev/null)

    # Readline replaces only the end of the word, from its last = or : on.
    local word=${words[${#words[@]} - 1]}
    local head=${word%"$replaced"}
    if [[ $files == files && ${#candidates[@]} -eq 0 && ${#head} -ge ${#kept} ]]; then
        compopt -o default
        return
    elif [[ $files == files ]]; then
        compopt -o filenames
        mapfile -t -O "${#candidates[@]}" candidates < <(compgen -f -- "${word#"$kept"}")
    fi
    for candidate in "${candidates[@]}"; do
        candidate=$kept$candidate
        COMPREPLY+=("${candidate#"$head"}")
    done
    if [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == *[=/] ]]; then
        compopt -o nospace
    fi
}

complete -F _quorate quorate
