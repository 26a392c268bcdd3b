package io.granary.node.client;

import io.granary.gossip.HostPort;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.netty.channel.Channel;
import io.netty.channel.unix.UnixChannel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * What CLIENT LIST tells of a client. Written by the client's own event loop, read by any; each field stands alone, so a
 * reader may see a moment's mixture, never a torn value.
 */
public final class ClientProfile {

    private final String address;
    private final String localAddress;
    private final @Nullable InetAddress host;
    private final int fd;
    private final long createdMs;

    private volatile String name = "";
    private volatile String libraryName = "";
    private volatile String libraryVersion = "";
    private volatile String user = "default";
    private volatile int protocol = 2;
    private volatile int database;
    private volatile boolean readOnly;
    private volatile boolean noTouch;
    private volatile boolean noEvict;
    private volatile boolean monitor;
    private volatile boolean unixSocket;
    private volatile boolean secured;
    private volatile boolean passedOn;
    private volatile boolean fromOtherMachine;
    private volatile boolean atOtherAddress;
    private volatile int watched;
    private int queued = -1;
    private long lastActiveMs;
    private @Nullable Command<?> lastCommand;
    private long lastWriteOffset;
    private long inputBytes;
    private long outputBytes;
    private volatile long spilledBytes;
    private long commands;
    private long stepNanos;

    /** {@code host}: where it connected from, null for a unix socket. */
    public ClientProfile(String address, String localAddress, @Nullable InetAddress host, int fd, long nowMs) {
        this.address = address;
        this.localAddress = localAddress;
        this.host = host;
        this.fd = fd;
        this.createdMs = nowMs;
        this.lastActiveMs = nowMs;
    }

    /** Of the client at the other end of a connection. */
    public static ClientProfile of(Channel channel, long nowMs) {
        SocketAddress remote = channel.remoteAddress();
        return new ClientProfile(
                text(remote), text(channel.localAddress()), remote instanceof InetSocketAddress inet ? inet.getAddress() : null,
                fd(channel), nowMs);
    }

    /**
     * Of a client that has come to another node, which passes on its bytes.
     *
     * @param address {@code ip:port} of the client
     * @param host the ip in it
     * @param sharedPort whether the nodes of this machine share their standalone port
     */
    public static ClientProfile ofOtherNode(
            Channel channel, String address, InetAddress host, boolean secured, boolean sharedPort, long nowMs) {
        ClientProfile profile = new ClientProfile(address, text(channel.localAddress()), host, fd(channel), nowMs);
        profile.secured(secured);
        profile.passedOn = true;
        profile.fromOtherMachine = !(channel.remoteAddress() instanceof InetSocketAddress node && node.getAddress().isLoopbackAddress());
        profile.atOtherAddress = profile.fromOtherMachine || !sharedPort;
        return profile;
    }

    /**
     * Refuses a command about this node's files if the client has connected to another node's address. A backup script would copy the
     * stale file of that node.
     */
    public void requireOwnAddress() {
        if (atOtherAddress) {
            throw Errors.err("This node forwards the connection to the primary, so the command would apply to the files of another node."
                    + " Use granary backup, or send the command to the data port");
        }
    }

    /** Whether the client has come to another node. */
    boolean passedOn() {
        return passedOn;
    }

    /** Of a client that has come to the node's Unix socket. */
    public static ClientProfile ofUnixSocket(String path, Channel channel, long nowMs) {
        ClientProfile profile = new ClientProfile(path + ":0", path + ":0", null, fd(channel), nowMs);
        profile.unixSocket(true);
        return profile;
    }

    private static int fd(Channel channel) {
        return channel instanceof UnixChannel unix ? unix.fd().intValue() : -1;
    }

    /** The host of {@link #address}, without brackets. */
    public String hostText() {
        HostPort parts = HostPort.split(address());
        return parts.hasColon() ? parts.bareHost() : address();
    }

    static String text(SocketAddress address) {
        if (address instanceof InetSocketAddress inet) {
            return HostPort.join(NetUtil.toAddressString(inet.getAddress()), inet.getPort());
        }
        return "?:0";
    }

    /** {@code ip:port} of the client. */
    public String address() {
        return address;
    }

    /** {@code ip:port} that it connected to. */
    public String localAddress() {
        return localAddress;
    }

    /** The address that the client connected from, null if it has none. */
    public @Nullable InetAddress host() {
        return host;
    }

    /**
     * Whether the client sits on this machine. The loopback address of a client that another machine has passed on belongs to that
     * machine.
     */
    public boolean isLocal() {
        return unixSocket || !fromOtherMachine && host != null && host.isLoopbackAddress();
    }

    public int fd() {
        return fd;
    }

    public long createdMs() {
        return createdMs;
    }

    public String name() {
        return name;
    }

    public void name(String newName) {
        name = newName;
    }

    public String libraryName() {
        return libraryName;
    }

    public void libraryName(String newName) {
        libraryName = newName;
    }

    public String libraryVersion() {
        return libraryVersion;
    }

    public void libraryVersion(String version) {
        libraryVersion = version;
    }

    public String user() {
        return user;
    }

    public void user(String newUser) {
        user = newUser;
    }

    public int protocol() {
        return protocol;
    }

    void protocol(int version) {
        protocol = version;
    }

    public int database() {
        return database;
    }

    public void database(int index) {
        database = index;
    }

    public boolean readOnly() {
        return readOnly;
    }

    void readOnly(boolean on) {
        readOnly = on;
    }

    public boolean noTouch() {
        return noTouch;
    }

    void noTouch(boolean on) {
        noTouch = on;
    }

    public boolean noEvict() {
        return noEvict;
    }

    public void noEvict(boolean on) {
        noEvict = on;
    }

    public boolean monitor() {
        return monitor;
    }

    void monitor(boolean on) {
        monitor = on;
    }

    public boolean unixSocket() {
        return unixSocket;
    }

    void unixSocket(boolean on) {
        unixSocket = on;
    }

    /** Whether the connection is encrypted: the client is then told the ports of nodes for TLS. */
    public boolean secured() {
        return secured;
    }

    public void secured(boolean on) {
        secured = on;
    }

    /** Commands queued in an open transaction, -1 when none is open. */
    public int queued() {
        return queued;
    }

    public void queued(int commands) {
        queued = commands;
    }

    public int watched() {
        return watched;
    }

    public void watched(int keys) {
        watched = keys;
    }

    public long lastActiveMs() {
        return lastActiveMs;
    }

    /** The command that the client called last, null before the first one and behind an unknown one. */
    public @Nullable Command<?> lastCommand() {
        return lastCommand;
    }

    /** Notes a call, null for that of an unknown command; on the path of every command, so a plain store. */
    public void called(@Nullable Command<?> command) {
        lastCommand = command;
    }

    /** Counts a command that has run, also one in a script or a transaction. */
    public void countCommand() {
        commands++;
    }

    /** Adds the duration of a step of the current request, which continues later. */
    public void addStep(long nanos) {
        stepNanos += nanos;
    }

    /** Returns the duration of the earlier steps of the request that ends now, and forgets it. */
    public long takeStepNanos() {
        long nanos = stepNanos;
        stepNanos = 0;
        return nanos;
    }

    /** The current request does not continue. */
    public void forgetSteps() {
        stepNanos = 0;
    }

    long commands() {
        return commands;
    }

    void countInput(long bytes) {
        inputBytes += bytes;
    }

    long inputBytes() {
        return inputBytes;
    }

    void countOutput(long bytes) {
        outputBytes += bytes;
    }

    /** Changes the number of unsent bytes that are on disk. From any thread. */
    public synchronized void spilled(long change) {
        spilledBytes += change;
    }

    long spilledBytes() {
        return spilledBytes;
    }

    long outputBytes() {
        return outputBytes;
    }

    /** Notes that the client has sent or received something. */
    public void active(long nowMs) {
        lastActiveMs = nowMs;
    }

    /** Where in the log the client's last write ends; 0 if it has written nothing that others are told. */
    public long lastWriteOffset() {
        return lastWriteOffset;
    }

    public void lastWriteOffset(long offset) {
        lastWriteOffset = offset;
    }
}
