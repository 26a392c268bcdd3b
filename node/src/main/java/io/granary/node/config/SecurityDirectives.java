package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.optionalText;

import java.util.List;

/** The directives about passwords and users. */
final class SecurityDirectives {
    static final List<Directive> TABLE = List.of(
            optionalText("requirepass", "The password of the default user, which has all permissions. New cluster nodes must prove it "
                    + "on the bus.").effective(),
            optionalText("previous-password", "The old password during a rotation. The default user also accepts it, and this node "
                    + "uses it if another node refuses `masterauth`.").effective().ofNode(),
            of("aclfile", FreeText.any(TextRule.PATH), "", "The path of an external ACL file.").fixed().effective(),
            number("acllog-max-len", 0, Long.MAX_VALUE, 128, "The maximum number of entries in ACL LOG.").effective(),
            of("user-limit", new UserLimitList(), "",
                    "A per-user rate limit and connection limit on this node. Each line configures one user.")
                    .effective(),
            choice("acl-pubsub-default", "resetchannels",
                    "The default Pub/Sub channel permissions of new users.", "allchannels", "resetchannels")
                    .effective());

    private SecurityDirectives() { }
}
