package io.granary.node.client;

import io.granary.node.config.BadValueException;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.OpenFiles;
import io.granary.node.config.OutputBufferLimits;
import io.granary.node.config.TextSetting;
import io.granary.node.process.MemoryBudget;
import io.granary.resp.RequestLimits;
import java.util.List;

/** The limits on what a client may send and receive, as configured. Clients that have not authenticated have much lower limits. */
public final class ClientLimits {

    /** Bytes of requests that may wait before AUTH, as in Redis. */
    private static final long UNAUTHENTICATED_INPUT_BYTES_MAX = 1024 * 1024;

    /**
     * The arguments of one request. Their positions are on the heap, with 8 bytes for each. Redis before version 7 allowed a
     * million, which needs a heap of 128 MB.
     */
    private static final int ARGUMENTS_MAX = (int) Math.min(4 * 1024 * 1024, Runtime.getRuntime().maxMemory() / 128);

    /** The indexes of two client classes in {@code client-output-buffer-limit}. */
    private static final int NORMAL = 0;
    private static final int SUBSCRIBERS = 2;

    private final long connectionsMax = OpenFiles.connectionsMax();
    private final LongSetting clientsMax;
    private final LongSetting inputBytesMax;
    private final LongSetting bulkBytesMax;
    private final TextSetting outputLimits;
    private final BooleanSetting forwarding;
    private final UserShares users;
    private final ClientEviction eviction;
    private volatile List<OutputBufferLimits.Limit> output;
    private volatile RequestLimits ofKnown;
    private volatile RequestLimits ofStrangers;

    public ClientLimits(Configuration configuration, MemoryBudget memory) {
        users = new UserShares(configuration);
        eviction = new ClientEviction(configuration, memory);
        clientsMax = configuration.number("maxclients");
        inputBytesMax = configuration.number("client-query-buffer-limit");
        bulkBytesMax = configuration.number("proto-max-bulk-len");
        outputLimits = configuration.text("client-output-buffer-limit");
        forwarding = configuration.flag("standalone-forwarding");
        clientsMax.onChange(this::checkClients);
        outputLimits.onChange(this::refreshOutput);
        refreshOutput();
        inputBytesMax.onChange(this::refreshRequests);
        bulkBytesMax.onChange(this::refreshRequests);
        refreshRequests();
    }

    /** Whether a client of a standalone server needs a second socket when another node becomes its primary. */
    boolean forwardsClients() {
        return forwarding.value();
    }

    private void checkClients() throws BadValueException {
        if (clientsMax.value() > OpenFiles.clientsMax()) {
            throw new BadValueException("The operating system is not able to handle the specified number of clients, try with "
                    + OpenFiles.clientsMax());
        }
    }

    private void refreshRequests() {
        RequestLimits limits = RequestLimits.DEFAULT.maxBulkBytes(bulkBytesMax.value()).maxArguments(ARGUMENTS_MAX);
        ofKnown = limits.maxQueryBytes(inputBytesMax(true));
        ofStrangers = limits.maxQueryBytes(inputBytesMax(false)).authenticated(false);
    }

    private void refreshOutput() {
        output = OutputBufferLimits.of(outputLimits.raw());
    }

    /** The output buffer limit of a client, for replies and messages together. */
    OutputBufferLimits.Limit output(ClientSession session) {
        return output.get(session.subscribed() ? SUBSCRIBERS : NORMAL);
    }

    /** The limits of users. */
    UserShares users() {
        return users;
    }

    /** The limit on the buffers of all clients. */
    ClientEviction eviction() {
        return eviction;
    }

    long clientsMax() {
        return clientsMax.value();
    }

    /** The highest number of connections, including those that the node refuses. */
    long connectionsMax() {
        return connectionsMax;
    }

    long inputBytesMax(boolean authenticated) {
        return authenticated ? inputBytesMax.value() : UNAUTHENTICATED_INPUT_BYTES_MAX;
    }

    RequestLimits requests(boolean authenticated) {
        return authenticated ? ofKnown : ofStrangers;
    }
}
