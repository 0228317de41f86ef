x-a: !!int foo
