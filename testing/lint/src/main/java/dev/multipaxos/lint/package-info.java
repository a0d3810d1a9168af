/** The compiler that the build uses with {@code -Dlint}. */
@NullMarked
package dev.multipaxos.lint;

import org.jspecify.annotations.NullMarked;
