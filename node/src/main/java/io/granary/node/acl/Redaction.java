package io.granary.node.acl;

import io.granary.node.config.Directive;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;

/** Finds arguments that must not appear in logs and MONITOR: passwords. */
public final class Redaction {

    /** The first words of the commands that {@link #of} knows. */
    private static final List<String> WITH_SECRETS = List.of("AUTH", "ACL", "CLUSTER", "HELLO", "MIGRATE", "CONFIG", "COMMAND");

    private Redaction() {}

    /** The text that replaces a secret argument. */
    public static byte[] text() {
        return "(redacted)".getBytes(StandardCharsets.US_ASCII);
    }

    /** The indexes of the arguments of the request that are secret. */
    public static BitSet of(Command<?> command, Request request) {
        return switch (command.name()) {
            case "AUTH" -> from(1, request.count());
            case "ACL SETUSER", "ACL DELUSER", "ACL GETUSER", "ACL SETROLE", "CLUSTER EXCHANGE" -> from(2, request.count());
            case "HELLO" -> ofHello(request);
            case "MIGRATE" -> ofMigrate(request);
            case "CLUSTER FOLLOW" -> ofFollow(request);
            case "CLUSTER MIGRATESLOTS" -> afterAuth(request);
            case "CONFIG SET" -> ofConfigSet(request);
            case "ACL DRYRUN" -> ofNamedCommand(request, 3);
            case "COMMAND GETKEYS", "COMMAND GETKEYSANDFLAGS" -> ofNamedCommand(request, 2);
            default -> new BitSet(0);
        };
    }

    private static BitSet from(int first, int end) {
        BitSet secret = new BitSet(end);
        secret.set(first, end);
        return secret;
    }

    /** A request that contains another one, whose command is at {@code index}. If that may have a secret, all its arguments are hidden. */
    private static BitSet ofNamedCommand(Request request, int index) {
        boolean secret = index < request.count() && WITH_SECRETS.stream().anyMatch(name -> request.is(index, name));
        return secret ? from(index + 1, request.count()) : new BitSet(0);
    }

    /** A request with a wrong syntax may lack the protocol version or the username. */
    private static BitSet ofHello(Request request) {
        for (int i = 1; i < request.count(); i++) {
            if (request.is(i, "SETNAME")) {
                i++;
            } else if (request.is(i, "AUTH")) {
                return from(i + 1, i + 3);
            }
        }
        return new BitSet(0);
    }

    private static BitSet ofMigrate(Request request) {
        BitSet secret = new BitSet(request.count());
        for (int i = 6; i < request.count() && !request.is(i, "KEYS"); i++) {
            int secrets = request.is(i, "AUTH2") ? 2 : request.is(i, "AUTH") ? 1 : 0;
            secret.set(i + 1, i + 1 + secrets);
            i += secrets;
        }
        return secret;
    }

    /** {@code CLUSTER FOLLOW START host port ... AUTH username password}. */
    private static BitSet ofFollow(Request request) {
        return request.count() > 4 && request.is(2, "ACCEPT") ? from(4, request.count()) : afterAuth(request);
    }

    /** A request with a wrong syntax may have AUTH anywhere. */
    private static BitSet afterAuth(Request request) {
        BitSet secret = new BitSet(request.count());
        for (int i = 2; i < request.count(); i++) {
            if (request.is(i, "AUTH")) {
                secret.set(i + 1, i + 3);
            }
        }
        return secret;
    }

    private static BitSet ofConfigSet(Request request) {
        BitSet secret = new BitSet(request.count());
        for (int i = 2; i + 1 < request.count(); i += 2) {
            if (request.is(i, "CLUSTER-BUS-SECRET")) {
                // without quotes, the second secret is an argument of its own
                secret.set(i + 2);
            }
            if (Directive.isSecret(request.toText(i))) {
                secret.set(i + 1);
            }
        }
        return secret;
    }
}
