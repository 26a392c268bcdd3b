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
import org.jspecify.annotations.Nullable;

/** The positions of a GEO field. A search measures the distance to each of them. */
final class GeoIndex implements FieldIndex<List<GeoPosition>> {

    private static final int LATITUDE = Long.BYTES;
    private static final int POSITION_BYTES = 2 * Long.BYTES;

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

    /** Parses {@code lon,lat} or {@code lon lat}. */
    private static GeoPosition parse(String text) throws InvalidFieldException {
        int between = Math.max(text.indexOf(','), text.indexOf(' '));
        if (between > 0) {
            double longitude = NumberInText.parse(text.substring(0, between).strip());
            double latitude = NumberInText.parse(text.substring(between + 1).strip());
            if (Math.abs(longitude) <= GeoPosition.LONGITUDE_MAX && Math.abs(latitude) <= GeoPosition.LATITUDE_MAX) {
                return new GeoPosition(longitude, latitude);
            }
        }
        throw new InvalidFieldException("Invalid geo string");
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
