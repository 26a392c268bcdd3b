package io.granary.node.info;

import io.granary.node.system.Clock;
import io.granary.node.tls.Certificates;
import io.granary.node.tls.NodeTls;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** {@code # TLS}: when the certificates expire, as in Valkey 9.1. */
public record TlsSection(NodeTls tls, Clock clock) implements InfoSection {

    private static final int HEXADECIMAL = 16;

    @Override
    public String heading() {
        return "TLS";
    }

    @Override
    public boolean shownByDefault() {
        return tls.certificates() != null;
    }

    @Override
    public void write(InfoWriter out) {
        Certificates certificates = tls.certificates();
        write(out, "server", certificates == null ? null : certificates.server());
        write(out, "client", certificates == null ? null : certificates.client());
        write(out, "ca", certificates == null ? null : certificates.authority());
    }

    private void write(InfoWriter out, String name, @Nullable X509Certificate certificate) {
        out.field("tls_" + name + "_cert_serial",
                certificate == null ? "none" : certificate.getSerialNumber().toString(HEXADECIMAL).toUpperCase(Locale.ROOT));
        out.field("tls_" + name + "_cert_expires_in_seconds",
                certificate == null ? 0 : certificate.getNotAfter().toInstant().getEpochSecond()
                        - TimeUnit.MILLISECONDS.toSeconds(clock.unixMs()));
    }
}
