package io.granary.node.tls;

import java.security.Principal;
import java.util.List;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** The common name (CN) in the certificate of a peer. If there are several, it is the first one, as in Valkey. */
final class CommonName {

    private CommonName() {}

    /** Returns the name, or nothing if the peer has sent no certificate, or one without a common name. */
    static Optional<String> of(SSLSession session) {
        try {
            return all(session.getPeerPrincipal()).stream().findFirst();
        } catch (SSLPeerUnverifiedException _) {
            return Optional.empty();
        }
    }

    /** The common names of a subject, in the order of the certificate. */
    static List<String> all(Principal subject) {
        try {
            // The text of a name begins with the certificate's last part. LdapName counts the parts from the end of the text.
            return new LdapName(subject.getName()).getRdns().stream()
                    .filter(part -> part.getType().equalsIgnoreCase("CN")).map(Rdn::getValue)
                    .filter(String.class::isInstance).map(String.class::cast).toList();
        } catch (InvalidNameException _) {
            return List.of();
        }
    }
}
