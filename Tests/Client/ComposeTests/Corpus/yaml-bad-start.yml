x-a: @b
