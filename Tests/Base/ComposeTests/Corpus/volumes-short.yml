services: {a: {image: x, volumes: ["a", "ab", "abc", "/x:/y", "vol:/y:ro,z", "vol:/y:rw", "vol:/z:rshared", "/c:/d:nocopy,private", "./a/../b:/q", "~:/h", "~/x/:/i", "..:/j", "/a/../b:/k", "C:\\x:D:\\y", "a.b:/l", "../../../../x:/m"]}}
volumes: {vol: {}, a.b: {}}
