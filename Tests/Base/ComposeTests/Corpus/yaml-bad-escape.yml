x-a: "\q"
