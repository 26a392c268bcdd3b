package io.granary.node.features.compression;

/**
 * The dictionary that all slots should have, as the result of a {@link Trial}.
 *
 * @param plainBytes the size of the sample
 * @param presentBytes its size if each value has the best of the present dictionaries
 * @param chosenBytes its size with the chosen dictionary
 */
@SuppressWarnings("ArrayRecordComponent") // no code changes a dictionary
record Choice(byte[] dictionary, long plainBytes, long presentBytes, long chosenBytes) {

    /** A new dictionary costs a recompression of all values, so it has to save a tenth. A single dictionary may cost as much. */
    static final int GAIN_DIVISOR = 10;

    /** Whether the slots have such different values that they should keep their own dictionaries. */
    boolean isLoss() {
        return chosenBytes > presentBytes + (presentBytes / GAIN_DIVISOR);
    }
}
