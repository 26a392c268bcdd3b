package io.granary.modules.timeseries.storage;

/** A value with its timestamp. */
public record Sample(long timestamp, double value) {}
