package io.granary.node.shared;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_AUTH;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.NodeId;
import io.granary.node.acl.AclLog;
import io.granary.node.acl.AclLog.Context;
import io.granary.node.acl.Denial.Reason;
import io.granary.node.client.ClientText;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * The commands with which nodes get the document of each other. CLUSTER SHARED is for clusters without a password. CLUSTER EXCHANGE needs
 * no login, because a node does not log in to a stranger. Its request proves that the caller knows the password of a user who may run
 * CLUSTER SHARED. Everybody else only gets the error for clients that have not logged in.
 */
final class SharedCommands {

    private static final byte[] NOTHING = {};

    private final Sharing sharing;
    private final ClusterKeys keys;
    private final Supplier<NodeId> myself;
    private final Runnable lookAround;
    private final Runnable wake;

    /**
     * Creates the commands.
     *
     * @param lookAround notes whether this node has just joined a cluster, before another node sees its document
     * @param wake called when there is something to apply
     */
    SharedCommands(Sharing sharing, ClusterKeys keys, Supplier<NodeId> myself, Runnable lookAround, Runnable wake) {
        this.sharing = sharing;
        this.keys = keys;
        this.myself = myself;
        this.lookAround = lookAround;
        this.wake = wake;
    }

    List<Command<NodeCall>> table() {
        return Command.family(Group.CLUSTER,
                Command.of("CLUSTER EXCHANGE", "username sealed-request", this::exchange)
                        .doc("Granary 0.1.0", "O(N) where N is the size of the document",
                                "An internal command. Returns what the nodes share to a node that proves that it knows the password.")
                        .system()
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, NO_AUTH, NO_MULTI),
                Command.of("CLUSTER SHARED", "", this::show)
                        .doc("Granary 0.1.0", "O(N) where N is the size of the document",
                                "Returns the users, functions and settings that the nodes share.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, NO_MULTI));
    }

    private boolean isOff(NodeCall call) {
        return !sharing.isOn() || call.session().standalone();
    }

    private void show(NodeCall call) {
        if (isOff(call)) {
            throw Errors.err("This node shares nothing: cluster-shared is empty");
        }
        lookAround.run();
        call.reply().bulk(DocumentText.of(PasswordAccess.readable(sharing.document(), call)));
    }

    private void exchange(NodeCall call) {
        byte[] request = call.request().toBytes(3);
        String user = call.request().toText(2);
        List<byte[]> secrets = isOff(call) ? List.of() : secrets(user);
        for (byte[] secret : secrets) {
            byte[] content = Seal.ofRequest(secret, myself.get()).open(request);
            if (content != null) {
                lookAround.run();
                call.reply().bulk(Seal.ofReply(secret, myself.get(), request).close(answer(content)));
                return;
            }
        }
        call.session().registry().users().log().add(
                new AclLog.Event(Reason.AUTH, Context.TOPLEVEL, "cluster|exchange", user), ClientText.of(call.session()), call.nowMs());
        throw Errors.NO_AUTH;
    }

    private List<byte[]> secrets(String user) {
        return keys.accepted(user).stream().map(ClusterKeys.Key::secret).filter(Objects::nonNull).toList();
    }

    /** Adds the passwords of a request. An empty request asks for the document of this node. */
    private byte[] answer(byte[] content) {
        if (content.length == 0) {
            return DocumentText.of(sharing.document());
        }
        try {
            if (sharing.state().takePasswords(DocumentText.parse(content))) {
                wake.run();
            }
        } catch (MalformedDocumentException problem) {
            throw Errors.err("The document cannot be used: " + problem.getMessage());
        }
        return NOTHING;
    }
}
