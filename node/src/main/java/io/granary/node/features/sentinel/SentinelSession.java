package io.granary.node.features.sentinel;

import io.granary.node.acl.AclLog;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.commands.Authentication;
import io.granary.node.commands.Authentication.Attempt;
import io.granary.node.commands.Authentication.Credentials;
import io.granary.node.commands.Hello;
import io.granary.node.fault.NodeThreads;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.resp.RequestLimits;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One client of the Sentinel: its requests, its login and its protocol. Every user who can log in may ask for addresses. */
final class SentinelSession extends SimpleChannelInboundHandler<ByteBuf> {

    private static final RequestLimits LIMITS = new RequestLimits(128, 16 * 1024, 16 * 1024, 32 * 1024, true);

    private final SocketChannel client;
    private final SentinelPort.Services node;
    private final SentinelReplies replies;
    private final Users users;
    private final Authentication authentication;
    private final Supplier<Outlook> outlook;
    private final long id;
    private final Subscriptions subscriptions = new Subscriptions();
    /** The bytes that have not run yet. The decoder needs native memory. */
    private final ByteBuf input;
    /** Null before the login. */
    private @Nullable User user;
    private boolean resp3;
    private boolean running;
    private boolean ended;
    /** Whether another thread works on the reply to the last request. */
    private boolean waiting;

    /** @param outlook publishes what has changed, and returns the present state */
    SentinelSession(SocketChannel client, SentinelPort.Services node, Users users, Supplier<Outlook> outlook, SentinelReplies replies) {
        this.client = client;
        this.node = node;
        this.replies = replies;
        this.users = users;
        this.outlook = outlook;
        authentication = new Authentication(users, node.outdated());
        id = node.registry().nextId();
        user = users.openToAll() ? users.defaultUser() : null;
        input = client.alloc().directBuffer(0);
        client.closeFuture().addListener(_ -> client.eventLoop().execute(input::release));
    }

    /** Logs the client in as the user that its certificate names, if there is such a user. */
    void certified(String name) {
        User named = users.find(name);
        if (named != null && named.rules().enabled()) {
            user = named;
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
        if (!ended && client.isOpen()) {
            input.writeBytes(bytes);
            runRequests();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        runRequests();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException || cause.getCause() instanceof IOException)) {
            node.faults().report("a client of the Sentinel", cause);
        }
        client.close();
    }

    /** A client that does not take its replies is not read, which limits both buffers. */
    private void runRequests() {
        if (running || !client.isOpen()) {
            return;
        }
        running = true;
        while (!ended && !waiting && client.isWritable() && input.isReadable() && runRequest()) {
            input.discardSomeReadBytes();
        }
        client.config().setAutoRead(client.isWritable() && !waiting);
        running = false;
    }

    /** Returns whether a whole request had arrived. */
    private boolean runRequest() {
        RequestDecoder decoder = new RequestDecoder(LIMITS);
        Request request = new Request();
        RequestDecoder.Result result = decoder.decode(MemorySegment.ofBuffer(input.nioBuffer()), 0, input.readableBytes(), request);
        if (result == RequestDecoder.Result.INCOMPLETE) {
            return false;
        }
        if (result == RequestDecoder.Result.ERROR || (user != null && user.deleted())) {
            ended = true;
            if (!decoder.error().isEmpty()) {
                send(reply -> reply.error("ERR " + decoder.error()));
            }
        } else {
            if (result == RequestDecoder.Result.COMPLETE) {
                Outlook now = outlook.get();
                if (!client.isOpen()) {
                    return false;
                }
                send(reply -> run(request, now, reply));
            }
            input.skipBytes(decoder.consumed());
        }
        if (ended) {
            client.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
        return true;
    }

    private void send(Consumer<ReplyWriter> content) {
        try (ReplyBuffer buffer = new ReplyBuffer(client.alloc())) {
            ReplyWriter reply = new ReplyWriter(buffer);
            reply.resp3(resp3);
            try {
                content.accept(reply);
            } catch (CommandException refusal) {
                reply.error(String.valueOf(refusal.getMessage()));
            }
            // a copy, so that a short reply that waits does not keep a whole chunk
            buffer.drain(chunk -> {
                client.write(Unpooled.copiedBuffer(chunk));
                chunk.release();
            });
        }
        client.flush();
    }

    void publish(List<Announcements.Change> changes) {
        if (subscriptions.count() == 0 || !client.isOpen()) {
            return;
        }
        if (!client.isWritable() || (user != null && user.deleted())) {
            close();
        } else {
            send(reply -> changes.forEach(change -> change.events(replies::address).forEach(event -> subscriptions.publish(event, reply))));
        }
    }

    void close() {
        client.close();
    }

    // ---- commands ----

    /** @param least the number of words, with the name of the command */
    private record Command(int least, int most, Runnable body) {}

    private void run(Request request, Outlook now, ReplyWriter reply) {
        String name = request.toText(0).toLowerCase(Locale.ROOT);
        int any = Integer.MAX_VALUE;
        Command command = switch (name) {
            case "sentinel" -> new Command(2, any, () -> sentinel(request, now, reply));
            case "role" -> new Command(1, 1, () -> replies.role(now, reply));
            case "info" -> new Command(1, any, () -> replies.info(request, now, reply));
            case "subscribe", "psubscribe" -> new Command(2, any, () -> subscriptions.add(name, request, reply));
            case "unsubscribe", "punsubscribe" -> new Command(1, any, () -> subscriptions.remove(name, request, reply));
            case "ping" -> new Command(1, 2, () -> ping(request, reply));
            case "auth" -> new Command(2, any, () -> auth(request, reply));
            case "hello" -> new Command(1, any, () -> hello(request, reply));
            case "client" -> new Command(2, any, () -> client(request, reply));
            case "quit" -> new Command(1, any, () -> quit(reply));
            default -> throw Errors.unknownCommand(request);
        };
        if (request.count() < command.least() || request.count() > command.most()) {
            throw Errors.wrongArity(name);
        }
        if (user == null && !name.equals("auth") && !name.equals("hello") && !name.equals("quit")) {
            throw Errors.NO_AUTH;
        }
        if (onlyListens() && !name.endsWith("subscribe") && !name.equals("ping") && !name.equals("quit")) {
            throw Errors.err(
                    "Can't execute '" + name
                            + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
        command.body().run();
    }

    private boolean onlyListens() {
        return !resp3 && subscriptions.count() > 0;
    }

    private void sentinel(Request request, Outlook now, ReplyWriter reply) {
        if (!request.is(1, "FAILOVER")) {
            replies.sentinel(request, now, reply);
            return;
        }
        // the order reaches the replica with the rights of masteruser
        User asking = Objects.requireNonNull(user);
        if (!users.mayRun(asking, "cluster|failover")) {
            throw new CommandException("NOPERM User " + asking.name() + " has no permissions to run the 'cluster|failover' command");
        }
        replies.failover(request, now, this::ordered);
        waiting = true;
    }

    /** Answers SENTINEL FAILOVER, and continues with the next request. From any thread. */
    private void ordered(String error) {
        // if the port is closed, so is the connection
        NodeThreads.executeOrDrop(client.eventLoop(), () -> {
            send(error.isEmpty() ? ReplyWriter::ok : reply -> reply.error(error));
            waiting = false;
            runRequests();
        });
    }

    private void quit(ReplyWriter reply) {
        reply.ok();
        ended = true;
    }

    private void ping(Request request, ReplyWriter reply) {
        if (onlyListens()) {
            reply.array(2);
            reply.bulk("pong");
            reply.bulk(request.count() > 1 ? request.toText(1) : "");
        } else if (request.count() > 1) {
            reply.bulk(request.toBytes(1));
        } else {
            reply.pong();
        }
    }

    /** No command shows the names of a client, so they are not kept. */
    private void client(Request request, ReplyWriter reply) {
        if (request.is(1, "ID")) {
            reply.integer(id);
        } else if (request.is(1, "SETNAME") || request.is(1, "SETINFO")) {
            reply.ok();
        } else {
            throw Errors.unknownSubcommand(request);
        }
    }

    private void auth(Request request, ReplyWriter reply) {
        logIn(request, authentication.ofAuth(request));
        reply.ok();
    }

    private void logIn(Request request, Credentials login) {
        user = authentication.verify(login, new Attempt(request.toText(0), AclLog.Context.TOPLEVEL, this::describe, node.clock().unixMs()));
    }

    private String describe() {
        return "id=" + id + " addr=" + NetUtil.toSocketAddressString(client.remoteAddress()) + " laddr="
                + NetUtil.toSocketAddressString(client.localAddress());
    }

    private void hello(Request request, ReplyWriter reply) {
        Hello hello = Hello.of(request, resp3);
        if (hello.login() != null) {
            logIn(request, hello.login());
        }
        if (user == null) {
            throw Hello.NO_AUTH;
        }
        resp3 = hello.resp3();
        hello.answer(reply, id, "sentinel", 1);
        reply.bulk("modules");
        reply.array(0);
    }
}
