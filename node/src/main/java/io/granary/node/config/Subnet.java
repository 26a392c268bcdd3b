package io.granary.node.config;

import io.granary.node.system.IpAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;

/**
 * A range of IP addresses in CIDR notation.
 *
 * @param network its bits after the prefix are zero
 * @param prefix how many leading bits an address must have in common with it
 */
public record Subnet(InetAddress network, int prefix) {

    private static final int IPV4_BYTES = 4;
    private static final int IPV6_BYTES = 16;
    private static final int IPV4_OFFSET = IPV6_BYTES - IPV4_BYTES;

    static Subnet parse(String network) throws BadValueException {
        int slash = network.indexOf('/');
        String literal = slash < 0 ? network : network.substring(0, slash);
        InetAddress parsed = IpAddress.parse(literal);
        if (parsed == null) {
            throw new BadValueException("'" + network + "' is not a network, like 10.0.0.0/8 or fd00::/8");
        }
        byte[] address = parsed.getAddress();
        int bits = address.length * Byte.SIZE;
        int prefix = bits;
        if (slash >= 0) {
            NumberText text = new NumberText(network.substring(slash + 1));
            if (!text.readBetween(0, bits)) {
                throw new BadValueException("the prefix of '" + network + "' is not between 0 and " + bits);
            }
            prefix = (int) text.number();
        }
        return new Subnet(address(masked(address, prefix)), prefix);
    }

    private static InetAddress address(byte[] bytes) {
        try {
            return InetAddress.getByAddress(bytes);
        } catch (UnknownHostException impossible) {
            throw new IllegalArgumentException(impossible);
        }
    }

    private static byte[] masked(byte[] address, int prefix) {
        byte[] masked = address.clone();
        for (int i = 0; i < masked.length; i++) {
            int kept = Math.clamp(prefix - ((long) i * Byte.SIZE), 0, Byte.SIZE);
            masked[i] &= (byte) (0xff << (Byte.SIZE - kept));
        }
        return masked;
    }

    private static byte[] plain(byte[] address) {
        boolean mapped = address.length == IPV6_BYTES && address[10] == -1 && address[11] == -1;
        for (int i = 0; i < 10 && mapped; i++) {
            mapped = address[i] == 0;
        }
        return mapped ? Arrays.copyOfRange(address, IPV4_OFFSET, IPV6_BYTES) : address;
    }

    /** An IPv4 address that is mapped to IPv6 counts as an IPv4 address. */
    public boolean has(InetAddress address) {
        byte[] wanted = network.getAddress();
        byte[] bytes = plain(address.getAddress());
        return bytes.length == wanted.length && Arrays.equals(masked(bytes, prefix), wanted);
    }

    @Override
    public String toString() {
        return IpAddress.text(network) + '/' + prefix;
    }
}
