package io.granary.tools.files;

import io.granary.persistence.codec.Codec;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.ModuleNote;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbReader;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.persistence.rdb.UnknownDialectException;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads an RDB file from the beginning to its checksum. */
public final class RdbCheck implements RdbVisitor {

    private static final int NOTES_MAX = 100;
    /** The default of {@code databases}. */
    private static final int DATABASES_OF_NODE = 16;

    /** What a node or another server does not load. Modules write some of their data twice. */
    private final Set<String> leftOut = new LinkedHashSet<>();
    private final @Nullable MemoryForecast forecast;
    private int databases;
    private long keys;
    private long expiring;

    private RdbCheck(@Nullable MemoryForecast forecast) {
        this.forecast = forecast;
    }

    /** Checks a file. If a snapshot is only the beginning of the file, {@code bytes} of the report is the length of the snapshot. */
    public static FileReport of(Path file) throws IOException {
        return of(file, null);
    }

    /** As the other method, and shows all values to a forecast. */
    public static FileReport of(Path file, @Nullable MemoryForecast forecast) throws IOException {
        RdbCheck seen = new RdbCheck(forecast);
        try (FileChannel source = FileChannel.open(file, StandardOpenOption.READ);
                RdbReader reader = new RdbReader(source, source.size(), true, Integer.MAX_VALUE)) {
            String name = String.valueOf(file.getFileName());
            try {
                reader.streamsInParts().read(seen);
                return new FileReport(name, reader.sourcePosition(), reader.sourcePosition(), seen.keys, seen.expiring, 0, false, null,
                        seen.remarks(reader.codec()));
            } catch (RdbException damage) {
                // no part of a frame is valid without its end
                return new FileReport(name, source.size(), reader.codec() == null ? damage.offset() : 0,
                        seen.keys, seen.expiring, 0, false, damage.getMessage(), List.of());
            }
        }
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        keys++;
        if (!StandaloneDatabases.isInFile(entry.database())) {
            databases = Math.max(databases, entry.database() + 1);
        }
        expiring += entry.expiryMs() == RdbEntry.NONE ? 0 : 1;
        for (boolean first = true; first || entry.value().nextPart(); first = false) {
            if (entry.value().type() == ValueType.STREAM && leftOut.size() < NOTES_MAX) {
                checkDialect(entry);
            }
            if (forecast != null) {
                forecast.add(entry, first);
            }
        }
    }

    /** Only streams have no format without listpacks. */
    private void checkDialect(RdbEntry stream) {
        NativeBytes value = stream.value().bytes();
        try (Arena arena = Arena.ofConfined()) {
            DumpPayload.of(DumpPayload.Receiver.UNKNOWN, ValueType.STREAM, stream.value().form(), value.segment(), 0, value.length(),
                    false, arena);
        } catch (UnknownDialectException _) {
            leftOut.add("the key " + DamagedKeys.shown(stream.key().segment(), 0, stream.key().length()) + " "
                    + UnknownDialectException.REASON + ", so bring this file to Redis or Valkey only with granary restore");
        }
    }

    @Override
    public void moduleData(ModuleNote note) {
        if (!note.isEmpty() && leftOut.size() < NOTES_MAX) {
            leftOut.add("a node loads it without " + note);
        }
    }

    @Override
    public void lacks(String clause) {
        if (leftOut.size() < NOTES_MAX) {
            leftOut.add("it " + clause);
        }
    }

    private List<String> remarks(@Nullable Codec codec) {
        List<String> remarks = new ArrayList<>(leftOut);
        if (codec != null) {
            remarks.add("it is compressed with " + codec.word() + ", which Redis, and Valkey before 9.2, cannot read");
        }
        if (databases > DATABASES_OF_NODE) {
            remarks.add("a node needs " + databases + " databases for it");
        }
        return remarks;
    }
}
