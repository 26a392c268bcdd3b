/** Tests of the alert rules in {@code deploy/monitoring}, with the metrics of nodes. */
package io.granary.tools.monitoring;
