x-b:
- a
-  b: 1
   c: 2
- - d
  -   e
-
 f: 1
- >-
  folded
  text

   more
  end
- |+2
   two

- "dq \
   cont \x41 \u00e9
   fold

   x"
- 'it''s
   multi'
- - - 1
- ? k
  : v
