x-a:	tab
x-b: [1,	2]
