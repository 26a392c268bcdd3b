package io.granary.node.process;

import io.granary.node.system.Machine;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The memory of the machine as the limit of a node. The node shares it with the operating system and with other processes, such as the
 * other nodes of {@code granary up}. So it never regards more memory as free than the machine has available. From any thread.
 */
final class MachineMemory {

    /** The part of the machine that stays available, for the page cache and for new processes. */
    private static final long SPARE_DIVISOR = 32;
    private static final long SPARE_BYTES_MAX = 512L << 20;
    private static final long UNKNOWN = -1;

    private static final Pattern TOTAL = figure("MemTotal:");
    private static final Pattern AVAILABLE = figure("MemAvailable:");
    private static final Pattern FREE_SWAP = figure("SwapFree:");
    private static final Pattern ZFS_CACHE = figure("size +4");
    private static final Pattern ZFS_CACHE_MIN = figure("c_min +4");

    private final Path memoryFile;
    private final Path zfsFile;
    private final boolean hasZfs;
    private volatile long totalBytes;

    /** @param totalBytes the memory of the machine, in case {@code proc} does not tell it */
    MachineMemory(Path proc, long totalBytes) {
        memoryFile = proc.resolve("meminfo");
        zfsFile = proc.resolve("spl/kstat/zfs/arcstats");
        hasZfs = !Machine.read(zfsFile).isEmpty();
        this.totalBytes = totalBytes;
    }

    /** Reads the size again, because a virtual machine may be resized. */
    void poll() {
        long kilobytes = find(TOTAL, Machine.read(memoryFile));
        if (kilobytes > 0) {
            totalBytes = kilobytes * 1024;
        }
    }

    long limitBytes() {
        return totalBytes - spareBytes();
    }

    /** The part of the limit that is not free, if this process takes so many bytes. */
    long usedBytes(long ownBytes) {
        return Math.max(ownBytes, totalBytes - availableBytes());
    }

    /** What all processes can still take; the highest number if the system does not tell. */
    long availableBytes() {
        String memory = Machine.read(memoryFile);
        long availableKilobytes = find(AVAILABLE, memory);
        if (availableKilobytes == UNKNOWN) {
            return Long.MAX_VALUE;
        }
        // Linux kills no process while it can swap
        return (availableKilobytes + Math.max(0, find(FREE_SWAP, memory))) * 1024 + zfsCacheBytes();
    }

    private long spareBytes() {
        return Math.min(totalBytes / SPARE_DIVISOR, SPARE_BYTES_MAX);
    }

    /** ZFS shrinks its cache on demand, but Linux does not count it as available. */
    private long zfsCacheBytes() {
        String statistics = hasZfs ? Machine.read(zfsFile) : "";
        return Math.max(0, find(ZFS_CACHE, statistics) - find(ZFS_CACHE_MIN, statistics));
    }

    private static Pattern figure(String label) {
        return Pattern.compile("^" + label + " +(\\d+)", Pattern.MULTILINE);
    }

    private static long find(Pattern figure, String text) {
        Matcher found = figure.matcher(text);
        return found.find() ? Long.parseLong(found.group(1)) : UNKNOWN;
    }
}
