services:
  a:
    image: x
    stop_signal: 9
