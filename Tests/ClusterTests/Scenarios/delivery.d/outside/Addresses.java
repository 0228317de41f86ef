import java.net.InetAddress;
import java.net.NetworkInterface;

/** Prints the address of the first interface, as Hazelcast's DefaultAddressPicker finds it, and those of some names. */
public class Addresses {
    public static void main(String[] names) throws Exception {
        System.out.println(NetworkInterface.getNetworkInterfaces().nextElement().getInetAddresses().nextElement().getHostAddress());
        for (String name : names) System.out.println(InetAddress.getByName(name).getHostAddress());
    }
}
