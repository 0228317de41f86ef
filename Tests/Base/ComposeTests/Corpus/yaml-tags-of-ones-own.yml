x-a: !custom 12
x-b: !custom true
x-d: !custom [1]
x-f: !!float 3
x-g: !<tag:yaml.org,2002:str> 3
