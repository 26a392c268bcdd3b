package io.granary.node.slotmigration;

/**
 * Slows an import down to the speed of the target's replicas and of its append-only file. The data of a move come faster than those of
 * clients, and a replica is disconnected if too many bytes wait for it.
 *
 * <p>The import goes on until the log has grown by a window. Then it waits until everything before that window was sent and written. So it
 * also makes progress while clients keep a replica constantly behind.
 */
final class ImportThrottle {

    /** The import no longer waits for a replica that has been silent for so long. A replica may need seconds for one large value. */
    private static final long SILENT_REPLICA_SECONDS = 10;

    private final MigrationServices services;
    private final MigrationSettings settings;

    /** The offset of the log at which the current window begins. Only the event loop of the import changes it. */
    private volatile long windowOffset;

    ImportThrottle(MigrationServices services, MigrationSettings settings) {
        this.services = services;
        this.settings = settings;
        windowOffset = services.replicas().offset();
    }

    /** Whether the import has to wait. Begins the next window if it is time. */
    boolean waits() {
        if (windowBytes() < settings.windowBytes()) {
            return false;
        }
        if (replicasLag() || fileLags()) {
            return true;
        }
        windowOffset = services.replicas().offset();
        return false;
    }

    private long windowBytes() {
        return services.replicas().offset() - windowOffset;
    }

    /** Whether a replica that takes the log still lacks bytes from before the window. */
    boolean replicasLag() {
        return services.replicas().links().stream().anyMatch(link -> link.isOnline() && !link.isLoading()
                && link.lagSeconds() < SILENT_REPLICA_SECONDS && link.waitingBytes() > windowBytes());
    }

    /** The same for the append-only file. */
    boolean fileLags() {
        return services.unwritten().getAsLong() > windowBytes();
    }
}
