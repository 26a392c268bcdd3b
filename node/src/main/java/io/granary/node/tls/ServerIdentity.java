package io.granary.node.tls;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a trusted certificate belongs to the server that a client program wants. It does if it has the host of the connection, or
 * any host that the user has typed: the nodes of a cluster may all present the certificate for the name of the cluster.
 *
 * <p>A public CA certifies everybody, so nothing else is accepted from it. A dedicated CA often issues one certificate without the hosts of
 * the nodes. Its certificate is refused only at an address that the user has typed, if it lists other hosts of the same kind: DNS names for
 * a name, or IP addresses for an IP address.
 *
 * @param typed      the unresolved addresses that the user has typed so far
 * @param serverName the name of {@code --sni}; null for none
 * @param publicCa   whether a public CA is trusted; asked only if the names do not decide
 */
record ServerIdentity(Collection<InetSocketAddress> typed, @Nullable String serverName, BooleanSupplier publicCa) {

    /** The type of an IP address among the alternative names (RFC 5280). */
    private static final Integer IP_ADDRESS = 7;

    /** The hosts that the user has typed for the other end of a connection. The tools resolve a name before they connect. */
    List<String> typedHosts(String host, InetAddress address, int port) {
        return typed.stream().filter(each -> each.getPort() == port).map(InetSocketAddress::getHostString)
                .filter(name -> name.equals(host) || resolvesTo(name, address)).sorted().toList();
    }

    private static boolean resolvesTo(String name, InetAddress address) {
        try {
            return Arrays.asList(InetAddress.getAllByName(name)).contains(address);
        } catch (UnknownHostException _) {
            return false;
        }
    }

    /**
     * @param typedHosts see {@link #typedHosts}
     * @param hostname the name that the cluster has for the node; null for none
     */
    void check(X509Certificate certificate, String host, List<String> typedHosts, @Nullable String hostname) throws CertificateException {
        List<String> names = PeerNames.alternativeNames(certificate, PeerNames.DNS_NAME);
        List<String> addresses = PeerNames.alternativeNames(certificate, IP_ADDRESS);
        // the address to which a typed name was resolved proves nothing, because DNS is not authenticated
        List<String> wanted = Stream.concat(Stream.ofNullable(serverName), (typedHosts.isEmpty() ? List.of(host) : typedHosts).stream())
                .toList();
        Stream<String> others = Stream.concat(Stream.ofNullable(hostname), typed.stream().map(InetSocketAddress::getHostString));
        for (String each : Stream.concat(wanted.stream(), others).toList()) {
            if (isAddress(each) ? addresses.stream().anyMatch(address -> isSameAddress(each, address))
                    : PeerNames.of(each.replaceFirst("\\.$", "")).areIn(certificate)) {
                return;
            }
        }
        boolean ofOthers = !typedHosts.isEmpty() && wanted.stream().anyMatch(each -> !(isAddress(each) ? addresses : names).isEmpty());
        if (ofOthers || publicCa.getAsBoolean()) {
            List<String> certified = Stream.concat(names.stream(), addresses.stream()).toList();
            throw new CertificateException("the certificate is for "
                    + (certified.isEmpty() ? certificate.getSubjectX500Principal().getName() : String.join(", ", certified))
                    + ", not for " + String.join(" or ", wanted) + ". If that is the right server, add --sni NAME");
        }
    }

    private static boolean isAddress(String host) {
        return NetUtil.createByteArrayFromIpAddressString(host) != null;
    }

    private static boolean isSameAddress(String one, String other) {
        return Arrays.equals(NetUtil.createByteArrayFromIpAddressString(one), NetUtil.createByteArrayFromIpAddressString(other));
    }
}
