#compdef quorate
# Completion of quorate in zsh. `quorate --complete` supplies the candidates.

_quorate() {
    local -a lines whole partial
    local line name entry result=1
    lines=("${(@f)$(${${(Q)words[1]}/#\~\//$HOME/} --complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)}")
    compset -P "${(b)lines[1]}"
    for line in "${(@)lines[3,-1]}"; do
        name=${line%%$'\t'*}
        entry=${name//:/\\:}${${line#"$name"}/$'\t'/:}
        if [[ $name == *[=/] ]]; then
            partial+=("$entry")
        else
            whole+=("$entry")
        fi
    done
    (( $#whole + $#partial )) && _describe argument whole -- partial -S '' && result=0
    [[ $lines[2] == files ]] && _files && result=0
    return result
}

# This file is either loaded from fpath as the function itself, or sourced.
if [[ $funcstack[1] == _quorate ]]; then
    _quorate "$@"
else
    compdef _quorate quorate
fi
