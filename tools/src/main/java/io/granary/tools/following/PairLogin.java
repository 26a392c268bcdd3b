package io.granary.tools.following;

import io.granary.node.acl.PasswordHash;
import io.granary.node.shared.SharedUsers;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * The login with which the sites of a pair reach each other: a user of its own with a random password. So the pair stores no password of
 * the operator, and goes on when one changes.
 */
public final class PairLogin {

    private static final int PASSWORD_BYTES = 32;
    private static final int AGREEMENT_SECONDS = 10;

    private final String password;
    /** As the ACL stores the password. */
    private final String hash;

    /** Makes a new password. */
    public PairLogin() {
        byte[] random = new byte[PASSWORD_BYTES];
        new SecureRandom().nextBytes(random);
        password = HexFormat.of().formatHex(random);
        hash = PasswordHash.of(password);
    }

    public String user() {
        return SharedUsers.PAIR;
    }

    public String password() {
        return password;
    }

    /** Lets all nodes of a site accept this login. A former password stays valid, because the pair uses it until it has the new one. */
    public void add(Survey site, Access access) throws IOException {
        try (Links links = new Links(access)) {
            links.require(site.primaries().getFirst(), "ACL", "SETUSER", user(), "on", "#" + hash, "allkeys", "allchannels", "allcommands");
            Deadline deadline = Deadline.inSeconds(AGREEMENT_SECONDS);
            for (NodeReport node : site.answering()) {
                if (!deadline.await(() -> accepts(node, links))) {
                    throw new IOException("node " + node.address() + " has not got the user " + user()
                            + ". All nodes of both sites need 'cluster-shared users functions settings'");
                }
            }
        }
    }

    private boolean accepts(NodeReport node, Links links) throws IOException {
        return links.require(node, "ACL", "LIST").items().stream().anyMatch(rules -> rules.text().contains("#" + hash));
    }

    /** Ends the former passwords at a site. Call this when both sites use the new one. */
    public void removeFormer(Survey site, Access access) throws IOException {
        try (Links links = new Links(access)) {
            links.require(site.primaries().getFirst(), "ACL", "SETUSER", user(), "resetpass", "#" + hash);
        }
    }
}
