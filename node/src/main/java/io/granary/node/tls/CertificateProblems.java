package io.granary.node.tls;

import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.system.Clock;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The certificates of this node that expire soon, that other nodes will refuse, or that it cannot load. */
public record CertificateProblems(NodeTls tls, Clock clock) implements ProblemSource {

    private static final int DAYS_TO_RENEW = 14;
    private static final int HEXADECIMAL = 16;

    @Override
    public void report(ProblemReport report) {
        Certificates certificates = tls.certificates();
        if (certificates == null) {
            return;
        }
        expiry(report, "server", certificates.server());
        expiry(report, "client", certificates.client());
        expiry(report, "CA", certificates.issuer());
        String refusal = tls.refusalByPeers();
        if (refusal != null) {
            report.add(Problem.of(ProblemCode.CERTIFICATE_REFUSED, Effect.AT_RISK, refusal));
        }
        String unloaded = tls.reloadFailure();
        if (unloaded != null) {
            // the files are replaced one after the other
            report.ifLasting().add(Problem.of(ProblemCode.CERTIFICATE_REFUSED, Effect.AT_RISK,
                    "keeps its old certificates, and would not start with the new files (" + unloaded + ")"));
        }
    }

    private void expiry(ProblemReport report, String kind, @Nullable X509Certificate certificate) {
        if (certificate == null) {
            return;
        }
        long seconds = certificate.getNotAfter().toInstant().getEpochSecond() - TimeUnit.MILLISECONDS.toSeconds(clock.unixMs());
        long days = TimeUnit.SECONDS.toDays(seconds);
        if (days < DAYS_TO_RENEW) {
            String when = seconds < 0 ? "has expired" : "expires in " + days + (days == 1 ? " day" : " days");
            report.add(Problem.of(ProblemCode.CERTIFICATE_EXPIRES, seconds < 0 ? Effect.AT_RISK : Effect.NONE,
                            "has a " + kind + " certificate that " + when)
                    .fact("certificate", kind).fact("seconds-left", seconds)
                    .fact("serial", certificate.getSerialNumber().toString(HEXADECIMAL).toUpperCase(Locale.ROOT)));
        }
    }
}
