// Prints the first address of each name.
#include <netdb.h>
#include <stdio.h>

int main(int count, char **names) {
    for (int index = 1; index < count; index++) {
        struct addrinfo *found;
        char text[64];
        if (getaddrinfo(names[index], 0, 0, &found)) return 1;
        getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, 0, 0, NI_NUMERICHOST);
        puts(text);
    }
}
