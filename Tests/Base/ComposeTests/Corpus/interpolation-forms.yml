services:
  a:
    image: "$V"
    environment:
      A: ${V}
      B: $V
      C: ${UNSET}
      D: ${UNSET:-d}
      E: ${UNSET-d}
      F: ${EMPTY:-d}
      G: ${EMPTY-d}
      H: ${V:-d}
      I: ${V:?x}
      J: ${EMPTY?x}
      K: $$V
      L: $${V}
      M: a${V}b$V-c
      N: "${UNSET:-a b}"
      O: ${UNSET:-}
      P: ${v}
      Q: ${UNSET:-a:b}
    command: echo ${V} '$V'
    labels: ["a=$V"]
    x-a: {"$V": $V}
