/** Internal: reports what a group does to meters, Flight Recorder, listeners, the log and operators. */
@NullMarked
package dev.multipaxos.runtime.base.monitoring;

import org.jspecify.annotations.NullMarked;
