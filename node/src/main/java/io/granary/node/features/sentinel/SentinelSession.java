package io.granary.node.features.sentinel;

import io.granary.node.acl.AclLog;
import io.granary.node.acl.Denial;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.system.Version;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One client of the Sentinel: its requests, its login and its protocol. Every user who can log in may ask for addresses. */
final class SentinelSession extends SimpleChannelInboundHandler<ByteBuf> {

    private static final RequestLimits LIMITS = new RequestLimits(128, 16 * 1024, 16 * 1024, 32 * 1024, true);

    private final SocketChannel client;
    private final SentinelPort.Services node;
    private final SentinelReplies replies;
    private final Users users;
    private final long id;
    private final Subscriptions subscriptions = new Subscriptions();
    /** The bytes that have not run yet. The decoder needs native memory. */
    private final ByteBuf input;
    /** Null before the login. */
    private @Nullable User user;
    private boolean resp3;
    private boolean running;
    private boolean ended;

    SentinelSession(SocketChannel client, SentinelPort.Services node, SentinelReplies replies) {
        this.client = client;
        this.node = node;
        this.replies = replies;
        users = node.registry().users();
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
        while (!ended && client.isWritable() && input.isReadable() && runRequest()) {
            input.discardSomeReadBytes();
        }
        client.config().setAutoRead(client.isWritable());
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
        if (result == RequestDecoder.Result.ERROR || user != null && user.deleted()) {
            ended = true;
            if (!decoder.error().isEmpty()) {
                send(reply -> reply.error("ERR " + decoder.error()));
            }
        } else {
            if (result == RequestDecoder.Result.COMPLETE) {
                replies.catchUp();
                send(reply -> run(request, reply));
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

    /** Publishes {@code +switch-master}, unless both places have the same address for this client. */
    void moved(String name, Place from, Place to) {
        if (subscriptions.count() == 0 || !client.isOpen() || replies.address(from).equals(replies.address(to))) {
            return;
        }
        if (!client.isWritable() || user != null && user.deleted()) {
            client.close();
        } else {
            send(reply -> subscriptions.switched(name + " " + replies.address(from) + " " + replies.address(to), reply));
        }
    }

    // ---- commands ----

    /** @param least the number of words, with the name of the command */
    private record Command(int least, int most, Runnable body) {}

    private void run(Request request, ReplyWriter reply) {
        String name = request.toText(0).toLowerCase(Locale.ROOT);
        int any = Integer.MAX_VALUE;
        Command command = switch (name) {
            case "sentinel" -> new Command(2, any, () -> replies.sentinel(request, reply));
            case "role" -> new Command(1, 1, () -> replies.role(reply));
            case "info" -> new Command(1, any, () -> replies.info(request, reply));
            case "subscribe", "psubscribe" -> new Command(2, any, () -> subscriptions.add(name, request, reply));
            case "unsubscribe", "punsubscribe" -> new Command(1, any, () -> subscriptions.remove(name, request, reply));
            case "ping" -> new Command(1, 2, () -> ping(request, reply));
            case "auth" -> new Command(2, any, () -> auth(request, reply));
            case "hello" -> new Command(1, any, () -> hello(request, reply));
            case "client" -> new Command(2, any, () -> client(request, reply));
            default -> throw Errors.unknownCommand(request);
        };
        if (request.count() < command.least() || request.count() > command.most()) {
            throw Errors.wrongArity(name);
        }
        if (user == null && !name.equals("auth") && !name.equals("hello")) {
            throw Errors.NO_AUTH;
        }
        if (onlyListens() && !name.endsWith("subscribe") && !name.equals("ping")) {
            throw Errors.err(
                    "Can't execute '" + name + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
        command.body().run();
    }

    private boolean onlyListens() {
        return !resp3 && subscriptions.count() > 0;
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
        if (request.count() > 3) {
            throw Errors.SYNTAX;
        }
        if (request.count() == 2 && users.defaultUser().rules().nopass()) {
            throw Errors.err("AUTH <password> called without any password configured for the default user. Are you sure your"
                    + " configuration is correct?");
        }
        logIn(request, request.count() == 2 ? Users.DEFAULT : request.toText(1), request.toBytes(request.count() - 1));
        reply.ok();
    }

    private void logIn(Request request, String name, byte[] password) {
        User named = users.find(name);
        if (named == null || !named.rules().accepts(password)) {
            String addresses = "id=" + id + " addr=" + NetUtil.toSocketAddressString(client.remoteAddress()) + " laddr="
                    + NetUtil.toSocketAddressString(client.localAddress());
            users.log().add(
                    new AclLog.Event(Denial.Reason.AUTH, AclLog.Context.TOPLEVEL, request.toText(0), name), addresses, node.clock().unixMs());
            throw new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
        }
        user = named;
    }

    private void hello(Request request, ReplyWriter reply) {
        String version = request.count() > 1 ? request.toText(1) : resp3 ? "3" : "2";
        if (!version.equals("2") && !version.equals("3")) {
            throw version.matches("-?\\d{1,18}") ? new CommandException("NOPROTO unsupported protocol version")
                    : Errors.err("Protocol version is not an integer or out of range");
        }
        for (int i = 2; i < request.count(); i += 2) {
            if (request.is(i, "AUTH") && i + 2 < request.count()) {
                logIn(request, request.toText(++i), request.toBytes(i + 1));
            } else if (!request.is(i, "SETNAME") || i + 1 == request.count()) {
                throw Errors.err("Syntax error in HELLO option '" + request.toText(i) + "'");
            }
        }
        if (user == null) {
            throw new CommandException("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH"
                    + " <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time");
        }
        resp3 = version.equals("3");
        reply.resp3(resp3);
        reply.map(6);
        List.of("server", "redis", "version", Version.REDIS, "proto").forEach(reply::bulk);
        reply.integer(resp3 ? 3 : 2);
        reply.bulk("id");
        reply.integer(id);
        List.of("mode", "sentinel", "modules").forEach(reply::bulk);
        reply.array(0);
    }
}
