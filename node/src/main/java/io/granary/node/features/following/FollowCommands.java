package io.granary.node.features.following;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.dispatch.DeferredReply;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.FollowPlan.Phase;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;

/** CLUSTER FOLLOW, with which operators and tools make the cluster replicate an external server, and the internal CLUSTER FOLLOWED. */
public final class FollowCommands {

    private static final int PORT_MAX = 65535;

    private final boolean clustered;
    private final PlanChanges plans;
    private final FollowedCommand followed;
    private final Body<NodeCall> reports;
    private final NodeThreads threads;

    /** @param reports runs the other subcommands of CLUSTER FOLLOW */
    public FollowCommands(boolean clustered, PlanChanges plans, FollowedCommand followed, Body<NodeCall> reports, NodeThreads threads) {
        this.clustered = clustered;
        this.plans = plans;
        this.followed = followed;
        this.reports = reports;
        this.threads = threads;
    }

    public List<Command<NodeCall>> table() {
        return Command.family(Group.CLUSTER,
                Command.of("CLUSTER FOLLOW", "subcommand:string [argument:string ...]", inCluster(this::run))
                        .doc("Granary 0.1.0", "O(1)", "Lets the cluster repeat all changes of a server outside, until it takes over.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING, NOSCRIPT, NO_MULTI),
                Command.of("CLUSTER FOLLOWED", "subcommand:string [argument:string ...]", inCluster(followed::run))
                        .doc("Granary 0.1.0", "Depends on the subcommand.",
                                "An internal command. Brings the changes of a server that the cluster follows to the owners of the slots.")
                        .system()
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING, NOSCRIPT, NO_MULTI));
    }

    private Body<NodeCall> inCluster(Body<NodeCall> body) {
        return call -> {
            if (!clustered || call.caller().standalone()) {
                throw Errors.err("This instance has cluster support disabled");
            }
            body.run(call);
        };
    }

    private void run(NodeCall call) {
        if (call.is(2, "START")) {
            FollowPlan plan = plan(call);
            replyLater(call, () -> plans.start(plan));
        } else if (call.is(2, "END") && call.argc() == 3) {
            replyLater(call, () -> plans.end(Phase.ENDED));
        } else if (call.is(2, "END") && call.argc() == 4) {
            forRunner(call, plans::endFor);
        } else if (call.is(2, "RUNNER") && call.argc() == 4) {
            forRunner(call, plans::confirm);
        } else if (call.is(2, "STOP") && call.argc() == 3) {
            replyLater(call, () -> plans.end(Phase.STOPPED));
        } else if (call.is(2, "STOP") && call.argc() == 4 && call.is(3, "DISCARD")) {
            replyLater(call, plans::discard);
        } else {
            reports.run(call);
        }
    }

    /** The plan in the arguments of CLUSTER FOLLOW START or CHECK. */
    public static FollowPlan plan(NodeCall call) {
        return plan(call, 3, call.argc());
    }

    /** The plan in some arguments: an address and the options of START. */
    public static FollowPlan plan(NodeCall call, int from, int end) {
        return new StartArguments(call, end).plan(from);
    }

    private void replyLater(NodeCall call, Runnable task) {
        DeferredReply.answer(call, work -> threads.startVirtual("follow", work), () -> {
            try {
                task.run();
                return null;
            } catch (CommandException refusal) {
                return refusal.text();
            }
        });
    }

    private void forRunner(NodeCall call, ObjLongConsumer<String> task) {
        String runner = call.request().toText(3);
        long connection = call.session().id();
        replyLater(call, () -> task.accept(runner, connection));
    }

    /** The arguments of {@code CLUSTER FOLLOW START host port [TLS] [AUTH username password] [STANDALONE n] [LEAVEOUT entry ...]}. */
    private static final class StartArguments {

        private final NodeCall call;
        private final int end;
        private boolean tls;
        private String username = "";
        private String password = "";
        private int standaloneServer = -1;
        private final List<String> leaveOut = new ArrayList<>();

        StartArguments(NodeCall call, int end) {
            this.call = call;
            this.end = end;
        }

        FollowPlan plan(int from) {
            if (end < from + 2) {
                throw Errors.SYNTAX;
            }
            String host = text(from);
            int port = Arguments.integer32(call.request(), from + 1);
            if (host.isEmpty() || port < 1 || port > PORT_MAX) {
                throw Errors.err("Invalid address of the server to follow");
            }
            int at = from + 2;
            while (at < end) {
                at = option(at);
            }
            return new FollowPlan(
                    Phase.PREPARING, host, port, tls, username, password, standaloneServer, leaveOut,
                    FollowPlan.copyNumberAt(call.nowMs()), "");
        }

        private int option(int at) {
            int left = end - at - 1;
            if (call.is(at, "TLS")) {
                tls = true;
                return at + 1;
            }
            if (call.is(at, "AUTH") && left >= 2) {
                username = text(at + 1);
                password = text(at + 2);
                return at + 3;
            }
            if (call.is(at, "STANDALONE") && left >= 1) {
                int number = Arguments.integer32(call.request(), at + 1);
                if (number < 1 || number > StandaloneDatabases.SERVERS) {
                    throw Errors.err("There are standalone servers 1 to " + StandaloneDatabases.SERVERS);
                }
                standaloneServer = number - 1;
                return at + 2;
            }
            if (call.is(at, "LEAVEOUT") && left >= 1) {
                for (int i = at + 1; i < end; i++) {
                    leaveOut.add(text(i));
                }
                return end;
            }
            throw Errors.SYNTAX;
        }

        private String text(int argument) {
            return call.request().toText(argument);
        }
    }
}
