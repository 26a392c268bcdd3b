package io.granary.node.config;

import io.granary.slots.command.CollectionLimits;

/** The directives about how collections are stored, as one consistent set of values. */
public final class CollectionSettings {

    private final Configuration configuration;
    private volatile CollectionLimits current;

    public CollectionSettings(Configuration configuration) {
        this.configuration = configuration;
        onChange(this::refresh);
        refresh();
    }

    /** Runs something when one of the values has changed. */
    public void onChange(ChangeListener action) {
        configuration.onChange(EncodingDirectives.TABLE, action);
    }

    private synchronized void refresh() {
        current = new CollectionLimits(
                value("hash-max-listpack-entries"), value("hash-max-listpack-value"),
                value("set-max-intset-entries"), value("set-max-listpack-entries"), value("set-max-listpack-value"),
                value("zset-max-listpack-entries"), value("zset-max-listpack-value"),
                (int) value("list-max-listpack-size"), value("hll-sparse-max-bytes"),
                value("stream-node-max-bytes"), value("stream-node-max-entries"),
                value("stream-idmp-duration"), value("stream-idmp-maxsize"), configuration.flag("stream-info-all-fields").value());
    }

    private long value(String directive) {
        return configuration.number(directive).value();
    }

    public CollectionLimits current() {
        return current;
    }
}
