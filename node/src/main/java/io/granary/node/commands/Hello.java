package io.granary.node.commands;

import static io.granary.node.client.ReplyFields.field;

import io.granary.node.commands.Authentication.Credentials;
import io.granary.node.system.Version;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of HELLO.
 *
 * @param resp3 the protocol from now on
 * @param login null without the option AUTH
 * @param name null without the option SETNAME
 */
public record Hello(boolean resp3, @Nullable Credentials login, @Nullable String name) {

    /** The error for a client that has not logged in, also not with this request. */
    public static final CommandException NO_AUTH = new CommandException(
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can"
                    + " be used to authenticate the client and select the RESP protocol version at the same time");

    private static final CommandException NO_VERSION = Errors.err("Protocol version is not an integer or out of range");

    /** @param resp3 the protocol so far */
    public static Hello of(Request request, boolean resp3) {
        long version = request.count() > 1 ? Arguments.integer(request, 1, NO_VERSION) : resp3 ? 3 : 2;
        if (version < 2 || version > 3) {
            throw new CommandException("NOPROTO unsupported protocol version");
        }
        Credentials login = null;
        String name = null;
        for (int i = 2; i < request.count(); i++) {
            if (request.is(i, "AUTH") && i + 2 < request.count()) {
                login = new Credentials(request.toText(i + 1), request.toBytes(i + 2));
                i += 2;
            } else if (request.is(i, "SETNAME") && i + 1 < request.count()) {
                name = ClientCommands.clientName(request.toText(++i));
            } else {
                throw Errors.err("Syntax error in HELLO option '" + request.toText(i) + "'");
            }
        }
        return new Hello(version == 3, login, name);
    }

    /** Begins the reply with the fields that all kinds of servers have. The caller writes the further ones. */
    public void answer(ReplyWriter reply, long clientId, String mode, int furtherFields) {
        reply.resp3(resp3);
        reply.map(5 + furtherFields);
        field(reply, "server", "redis");
        field(reply, "version", Version.REDIS);
        field(reply, "proto", resp3 ? 3 : 2);
        field(reply, "id", clientId);
        field(reply, "mode", mode);
    }
}
