package io.granary.persistence.rdb;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.slots.keyspace.ValueType;
import java.util.List;

/** Prepares a time series for being stored under another name, beside the live one. */
public final class SeriesCopies {

    private SeriesCopies() {}

    /**
     * Removes the rules of a series, which name live keys, and its labels, by which live queries would count it twice. Values of other
     * types stay as they are.
     */
    public static void isolate(RdbValue value, boolean keepLabels) {
        if (value.type() == ValueType.TIME_SERIES) {
            SeriesEditor series = SeriesEditor.of(value.bytes());
            series.links(Links.NONE);
            if (!keepLabels) {
                series.alter(series.options(), List.of());
            }
        }
    }
}
