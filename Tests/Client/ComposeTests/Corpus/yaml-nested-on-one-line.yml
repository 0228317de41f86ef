services:
 a: b: c
