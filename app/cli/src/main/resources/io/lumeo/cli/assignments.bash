
# Bash splits PROPERTY=VALUE at the equals sign, and replaces only the value.
function _complete_lumeo_assignment() {
  local line=${COMP_LINE:0:$COMP_POINT}
  local word=${line##*[[:space:]]}
  if [[ $word == [a-z]*=* && ${COMP_WORDS[COMP_CWORD]} != "$word" ]]; then
    local -a COMP_WORDS
    read -ra COMP_WORDS <<< "$line"
    local COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
    _complete_lumeo
    COMPREPLY=("${COMPREPLY[@]#*=}")
    [[ -n ${COMPREPLY[*]} ]] || COMPREPLY=()
  else
    _complete_lumeo
    [[ ${#COMPREPLY[@]} != 1 || ${COMPREPLY[0]} != *= ]] || compopt -o nospace 2> /dev/null
  fi
  return 0
}
[ -z "$BASH_VERSION" ] || complete -F _complete_lumeo_assignment -o default lumeo
