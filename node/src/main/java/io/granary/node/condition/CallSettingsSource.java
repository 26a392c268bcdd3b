package io.granary.node.condition;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.CollectionSettings;
import io.granary.node.config.Configuration;
import io.granary.node.config.FilterDirectives;
import io.granary.node.config.LongSetting;
import io.granary.node.config.SearchDirectives;
import io.granary.node.config.TimeSeriesDirectives;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.FilterSettings;
import java.util.List;

/** Creates the settings on which data commands depend. When one of the directives changes, it replaces all settings at once. */
public final class CallSettingsSource {

    /** The longest string that a record can hold, whatever {@code proto-max-bulk-len} says. */
    private static final long STRING_BYTES_MAX = Integer.MAX_VALUE;

    private final MemoryGuard memory;
    private final NodeCondition condition;
    private final LongSetting memoryBytesMax;
    private final LongSetting decayMinutes;
    private final LongSetting logFactor;
    private final LongSetting bulkBytesMax;
    private final BooleanSetting lazyExpire;
    private final BooleanSetting lazyServerDelete;
    private final BooleanSetting compressesBitmaps;
    private final CollectionSettings collections;
    private final SearchDirectives search;
    private final TimeSeriesDirectives timeSeries;
    private final FilterDirectives filters;
    private volatile CallSettings current;
    private volatile CallSettings ofStream;
    private volatile CallSettings ofRedis;

    public CallSettingsSource(MemoryGuard memory, NodeCondition condition, Configuration configuration) {
        this.memory = memory;
        this.condition = condition;
        memoryBytesMax = configuration.number("maxmemory");
        decayMinutes = configuration.number("lfu-decay-time");
        logFactor = configuration.number("lfu-log-factor");
        bulkBytesMax = configuration.number("proto-max-bulk-len");
        lazyExpire = configuration.flag("lazyfree-lazy-expire");
        lazyServerDelete = configuration.flag("lazyfree-lazy-server-del");
        compressesBitmaps = configuration.flag("bitmap-default-roaring");
        List.of(memoryBytesMax, decayMinutes, logFactor, bulkBytesMax, lazyExpire, lazyServerDelete, compressesBitmaps)
                .forEach(setting -> setting.onChange(this::refresh));
        configuration.choice("maxmemory-policy").onChange(this::refresh);
        // Their policies decide what access clocks count.
        configuration.text("memory-group").onChange(this::refresh);
        condition.onChange(this::refresh);
        BooleanSetting importMode = configuration.flag("import-mode");
        importMode.onChange(() -> condition.importing(importMode.value()));
        collections = new CollectionSettings(configuration);
        collections.onChange(this::refresh);
        search = new SearchDirectives(configuration);
        search.onChange(this::refresh);
        timeSeries = new TimeSeriesDirectives(configuration);
        timeSeries.onChange(this::refresh);
        filters = new FilterDirectives(configuration);
        filters.onChange(this::refresh);
        condition.importing(importMode.value());
        refresh();
    }

    private synchronized void refresh() {
        current = settings(Math.min(bulkBytesMax.value(), STRING_BYTES_MAX),
                condition.paused() || condition.replica() ? ExpiredKeys.HIDDEN : ExpiredKeys.REMOVED);
        // a primary with other defaults for filters replicates the header of each new one
        ofStream = settings(STRING_BYTES_MAX, ExpiredKeys.SEEN).with(FilterSettings.DEFAULT);
        ofRedis = ofStream.with(filters.current().forRedis());
    }

    private CallSettings settings(long stringBytesMax, ExpiredKeys expiredKeys) {
        return new CallSettings(memory.policy(), memoryBytesMax.value(), decayMinutes.intValue(), logFactor.intValue(),
                stringBytesMax, expiredKeys, lazyExpire.value(), lazyServerDelete.value(),
                collections.current(), expiredKeys != ExpiredKeys.SEEN && compressesBitmaps.value(), search.current(),
                timeSeries.current(), filters.current());
    }

    /** For the calls of clients. */
    public CallSettings current() {
        return current;
    }

    /**
     * The settings for the stream of a primary. The primary has checked its own limit on strings, which may be higher than the
     * limit here.
     */
    public CallSettings ofStream() {
        return ofStream;
    }

    /** As {@link #ofStream}, for the stream or the append-only file of Redis. */
    public CallSettings ofRedis() {
        return ofRedis;
    }
}
