package io.granary.slots.memory;

/** The gate of work that no limit may refuse, such as a change from a primary. Its long buffers can still be spilled. */
public final class OpenGate extends AllocationGate {

    public static final OpenGate INSTANCE = new OpenGate();

    private OpenGate() {}

    @Override
    protected boolean isActive() {
        return false;
    }

    @Override
    public boolean refuses(Use use, long bytes) {
        return false;
    }
}
