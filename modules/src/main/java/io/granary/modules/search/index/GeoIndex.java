package io.granary.modules.search.index;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.search.storage.DocumentEntries;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import io.granary.slots.geo.GeoPosition;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The positions of a GEO field. A search measures the distance to each of them. */
final class GeoIndex implements FieldIndex<List<GeoPosition>> {

    private static final int LATITUDE = Long.BYTES;
    private static final int POSITION_BYTES = 2 * Long.BYTES;
    private static final Pattern BETWEEN = Pattern.compile("\\s++,?+\\s*+|,\\s*+");

    private final Source source;
    private final MemorySegment segment;
    private final DocumentEntries positions;

    GeoIndex(Source source, IndexMemory memory) {
        this.source = source;
        segment = memory.segment();
        positions = new DocumentEntries(memory, POSITION_BYTES);
    }

    @Override
    public Source source() {
        return source;
    }

    @Override
    public @Nullable List<GeoPosition> read(KeyReader key) throws InvalidFieldException {
        List<String> texts = key.texts(source, false);
        if (texts == null) {
            return null;
        }
        List<GeoPosition> found = new ArrayList<>();
        for (String text : texts) {
            found.add(parse(text));
        }
        return found;
    }

    /** Parses {@code lon,lat} or {@code lon lat}, with any spaces around the numbers. */
    private static GeoPosition parse(String text) throws InvalidFieldException {
        String[] parts = BETWEEN.split(text.strip(), 2);
        double longitude = coordinate(parts[0]);
        double latitude = coordinate(parts.length == 2 ? parts[1] : "");
        if (Math.abs(longitude) > GeoPosition.LONGITUDE_MAX || Math.abs(latitude) > GeoPosition.LATITUDE_MAX) {
            throw new InvalidFieldException(String.format(Locale.ROOT, "Invalid geo coordinates: %f, %f", longitude, latitude));
        }
        return new GeoPosition(longitude, latitude);
    }

    private static double coordinate(String text) throws InvalidFieldException {
        try {
            return NumberInText.parse(text);
        } catch (InvalidFieldException _) {
            throw new InvalidFieldException("Invalid geo string");
        }
    }

    @Override
    public void add(int document, List<GeoPosition> value) {
        for (GeoPosition position : value) {
            long at = positions.add(document);
            segment.set(LONG, at, Double.doubleToLongBits(position.longitude()));
            segment.set(LONG, at + LATITUDE, Double.doubleToLongBits(position.latitude()));
        }
    }

    @Override
    public void sweep(Sweep sweep) {
        positions.sweep(sweep);
    }

    /** The documents with a position in a circle. */
    DocumentSet find(GeoPosition centre, double radiusMeters) {
        DocumentSet found = new DocumentSet(0);
        for (int i = 0; i < positions.count(); i++) {
            long at = positions.data(i);
            GeoPosition position = new GeoPosition(
                    Double.longBitsToDouble(segment.get(LONG, at)), Double.longBitsToDouble(segment.get(LONG, at + LATITUDE)));
            if (position.metersTo(centre) <= radiusMeters) {
                found.add(positions.document(i));
            }
        }
        return found;
    }
}
