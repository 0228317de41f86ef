x-long: "aaaa bbbb cccc dddd eeee ffff gggg hhhh iiii jjjj kkkk llll mmmm nnnn oooo pppp qqqq rrrr ssss tttt uuuu vvvv"
x-e: {}
x-l: []
x-n: [[], [[1, 2], 3], {a: b, c: [d]}, {}]
x-f: [1.0, 1e3, 1e21, 0.1, 100000000000000000000, 1.5e-7, 123456789.0, 1e20, 12345678, 999999.0, 1000000.0]
x-bin: !!binary aGVsbG8=
x-s: !!str 12
x-i: !!int "3"
x-multi: "line1\nline2"
x-b: [yes, no, true, on, y, n, True, FALSE, ~, Null, NULL]
x-d: &d {a: 1, b: 2}
x-m: {<<: *d, b: 3}
x-m2: {<<: [*d, {q: 1, a: 5}], b: 3}
x-f2: {"10": 2, "9": 1, "a10": 1, a9: 1, B: 1, b: 1, A: 1, a: 1, _: 1, a-b: 1, a.b: 1, aa: 1, "é": 1, a b: 1, "1.5": 1, "true": 1, "~": 1, "": 1, "x y": {a: }, a1b: 1, a01: 1, a1: 1, a001: 1}
