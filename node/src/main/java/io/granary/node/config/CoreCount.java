package io.granary.node.config;

import io.granary.node.system.Machine;
import java.util.List;

/** The syntax of {@code io-threads}: a number, or {@code auto} for one for each core but one, as far as the memory allows. */
final class CoreCount implements NumberSyntax {
    private static final int MOST = 128;

    /** The gain of more event loops is not measured, and they all meet at the replication log. */
    private static final int AUTO_MOST = 16;

    /** The buffers and statistics of an event loop take some megabytes. They must stay a small part of the process, and of its heap. */
    private static final long MEMORY_BYTES_OF_LOOP = 64 << 20;
    private static final long HEAP_BYTES_OF_LOOP = 16 << 20;

    private final WholeNumber number = WholeNumber.between(1, MOST);

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        return words.getFirst().equalsIgnoreCase("auto") ? initial("auto") : number.parse(words, current);
    }

    @Override
    public String initial(String declared) {
        Runtime runtime = Runtime.getRuntime();
        return Integer.toString(auto(runtime.availableProcessors(), Machine.memoryBytes(), runtime.maxMemory()));
    }

    static int auto(int cores, long memoryBytes, long heapBytes) {
        // the JVM reports a little less than the heap that it was given
        long fitting = Math.min(memoryBytes / MEMORY_BYTES_OF_LOOP, Math.ceilDiv(heapBytes, HEAP_BYTES_OF_LOOP));
        // The kernel, the bus, the compilers and other processes need a core, too. An event loop that waits for one delays all its clients.
        return Math.clamp(Math.min(fitting, cores - 1), 1, AUTO_MOST);
    }

    @Override
    public long number(String value) {
        return Long.parseLong(value);
    }

    @Override
    public String shape() {
        return "auto, or 1 to " + MOST;
    }
}
