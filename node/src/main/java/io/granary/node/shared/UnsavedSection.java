package io.granary.node.shared;

import io.granary.node.acl.AccessControl;
import io.granary.node.config.Configuration;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import java.util.stream.Collectors;

/**
 * {@code INFO unsaved}: the settings and users that a restart would lose. They were changed while the node ran, and are neither in its
 * files nor in the state that the cluster shares. Users and roles are only counted, because INFO needs fewer rights
 * than ACL LIST.
 */
public record UnsavedSection(Configuration configuration, AccessControl access, Agreement agreement) implements InfoSection {

    @Override
    public String heading() {
        return "Unsaved";
    }

    @Override
    public boolean shownByDefault() {
        return false;
    }

    @Override
    public boolean shownWithAll() {
        return false;
    }

    @Override
    public void write(InfoWriter out) {
        out.field("unsaved_settings", configuration.unsaved().stream().filter(name -> !agreement.settings().isShared(name))
                .collect(Collectors.joining(",")));
        out.field("unsaved_users", access.unsaved().stream().filter(name -> !agreement.users().isShared(name)).count());
    }
}
