package io.granary.tools.cluster;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * A machine that an operator has named by an address, by a host name, by the name that its nodes announce, or by their
 * {@code machine-name}.
 *
 * @param addresses the addresses of the name; empty if only the nodes know it
 */
public record Host(String name, Set<InetAddress> addresses) {

    public static Host named(String name) {
        return new Host(name, resolved(name));
    }

    private static Set<InetAddress> resolved(String name) {
        try {
            return Set.copyOf(List.of(InetAddress.getAllByName(name)));
        } catch (UnknownHostException _) {
            return Set.of();
        }
    }

    /** Whether the node runs on this machine. The tool may have reached the node by another name. */
    public boolean has(NodeReport node) {
        String address = node.address().host();
        return address.equalsIgnoreCase(name) || node.hasEntry() && node.self().hostname().equalsIgnoreCase(name)
                || node.location().host().equalsIgnoreCase(name) || !Collections.disjoint(addresses, resolved(address))
                || (addresses.contains(InetAddress.getLoopbackAddress()) && resolved(address).stream().anyMatch(Host::isOwn));
    }

    /** A node on this machine may announce another address than the loopback address at which the operator has reached it. */
    private static boolean isOwn(InetAddress address) {
        try {
            return !address.isLoopbackAddress() && NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException _) {
            return false;
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
