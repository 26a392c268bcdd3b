package io.granary.node.shared;

import io.granary.node.config.Directive;
import io.granary.node.dispatch.NodeCall;

/** The rule that a user can read the passwords of a node only if it may also change them. */
public final class PasswordAccess {

    private PasswordAccess() {}

    public static boolean isGranted(NodeCall call) {
        return call.session().registry().users().mayRun(call.caller().user(), "config|set");
    }

    /** The entries that the caller may read. The entries of a followed server contain the login to it. */
    static SharedDocument readable(SharedDocument document, NodeCall call) {
        return isGranted(call) ? document : document.only(
                entry -> !entry.is(SharedKind.FOLLOWING) && !(entry.is(SharedKind.SETTING) && Directive.isPassword(entry.name())));
    }
}
