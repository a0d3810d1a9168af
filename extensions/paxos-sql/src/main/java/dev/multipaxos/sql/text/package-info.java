/** Splits SQL text into statements, and classifies them. */
@NullMarked
package dev.multipaxos.sql.text;

import org.jspecify.annotations.NullMarked;
