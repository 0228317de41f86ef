x-d: &a {a: *a}
