x-a: |
 a
  b
 
 c
x-b: >
 a
 b

 c
  d
 e


x-c: |-
  
  a
x-d: >+
  a

x-e: |1
  a
x-f: |
x-g: >-
  a
  
  b
x-h: |2-
    a
   b
