version: "3.8"
services:
  a:
    image: x
    deploy:
      labels: {com.example.d: "x y"}
