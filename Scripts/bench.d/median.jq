def median: sort | (.[length / 2 | floor] + .[(length - 1) / 2 | floor]) / 2;
