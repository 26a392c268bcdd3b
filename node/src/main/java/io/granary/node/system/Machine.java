package io.granary.node.system;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** What the machine, or the container, gives this process and what the process takes of it. */
public final class Machine {

    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Path MEMORY = Path.of("/proc/meminfo");
    private static final Path STAT = Path.of("/proc/self/stat");

    /** Clock ticks a second in /proc: fixed at 100 for programs on Linux, whatever the kernel's own rate. */
    private static final double TICKS_PER_SECOND = 100;

    private Machine() {}

    /** Processor time of the process so far. */
    public record CpuTime(double userSeconds, double systemSeconds) {}

    /** The memory of the machine, or the limit of the control groups around the process, in bytes. */
    public static long memoryBytes() {
        // the JVM does not know memory.high
        ControlGroup group = ControlGroup.ofThisProcess();
        return Math.min(system().getTotalMemorySize(), group == null ? Long.MAX_VALUE : group.limitBytes());
    }

    /** The memory of the machine, regardless of control groups; the highest number where the system does not tell. */
    static long physicalBytes() throws IOException {
        long bytes = Files.isReadable(MEMORY) ? figure(Files.readString(MEMORY, StandardCharsets.ISO_8859_1), "MemTotal:") : 0;
        return bytes == 0 ? Long.MAX_VALUE : bytes;
    }

    /** Memory that this process can still take without swapping, in bytes. Where the system does not tell, this is half of the memory. */
    public static long availableBytes() {
        long left = figure(MEMORY, "MemAvailable:");
        if (left == 0) {
            return memoryBytes() / 2;
        }
        // the budget of a server covers its control group
        if (ControlGroup.ofThisProcess() != null) {
            return left;
        }
        long limit = memoryBytes();
        return limit >= figure(MEMORY, "MemTotal:") ? left : Math.clamp(limit - residentBytes(), 0, left);
    }

    /** Memory of this process that is in RAM, in bytes; 0 where the system does not tell. */
    public static long residentBytes() {
        return figure(STATUS, "VmRSS:");
    }

    /** As {@link #residentBytes()}, but with at most so many bytes of mapped files. */
    public static long residentBytes(long fileBytesMax) {
        String status = read(STATUS);
        return figure(status, "VmRSS:") - Math.max(0, figure(status, "RssFile:") - fileBytesMax);
    }

    /** The part of {@link #residentBytes()} that belongs to mapped files. */
    public static long residentFileBytes() {
        return figure(STATUS, "RssFile:");
    }

    /** A number of kilobytes in a file of the system, in bytes; 0 if it is not there. */
    private static long figure(Path file, String name) {
        return figure(read(file), name);
    }

    private static long figure(String text, String name) {
        int at = text.indexOf(name);
        return at < 0 ? 0 : Long.parseLong(text.substring(at + name.length(), text.indexOf(" kB", at)).strip()) * 1024;
    }

    /** The text of a file of the kernel; empty if the system does not provide it. */
    public static String read(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException _) {
            return "";
        }
    }

    public static CpuTime cpuTime() {
        try {
            if (Files.exists(STAT)) {
                String stat = Files.readString(STAT, StandardCharsets.ISO_8859_1);
                String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
                return new CpuTime(
                        Long.parseLong(fields[11]) / TICKS_PER_SECOND, Long.parseLong(fields[12]) / TICKS_PER_SECOND);
            }
        } catch (IOException _) {
            // The portable method below returns less, but it works on every system.
        }
        return new CpuTime(system().getProcessCpuTime() / 1e9, 0);
    }

    private static com.sun.management.OperatingSystemMXBean system() {
        return ManagementFactory.getPlatformMXBean(com.sun.management.OperatingSystemMXBean.class);
    }
}
