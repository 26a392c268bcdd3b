package io.granary.node.config;

/** A number, a size in bytes or a percentage. */
public final class LongSetting extends Setting {
    static final String AUTO = "auto";

    private final NumberSyntax syntax;
    private volatile long automatic;
    private volatile long value;

    LongSetting(Directive directive, NumberSyntax syntax) {
        super(directive);
        this.syntax = syntax;
    }

    /** The number in the directive's unit; a percentage is negative (5% is -5). */
    public long value() {
        return value;
    }

    /** The number, where the directive's range fits. */
    public int intValue() {
        return Math.toIntExact(value);
    }

    /** Whether the operator leaves the number to the node. */
    public boolean isAuto() {
        return raw().equals(AUTO);
    }

    void defineAuto(long number) {
        automatic = number;
        decode(raw());
    }

    /** Clients and exporters expect a number. */
    @Override
    String shown() {
        return isAuto() ? Long.toString(value) : raw();
    }

    @Override
    void decode(String text) {
        value = text.equals(AUTO) ? automatic : syntax.number(text);
    }
}
