/** The drill that {@code bin/check-windows} runs on a Windows JDK. It also runs on any other platform. */
@NullMarked
package dev.multipaxos.drills.platform;

import org.jspecify.annotations.NullMarked;
