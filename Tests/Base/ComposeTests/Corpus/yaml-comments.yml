x-a: a # c
x-b: a#c
x-c: '#'
x-d: # nothing
x-e: #
  b
# end
