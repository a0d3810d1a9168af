/** Summarizes the test reports of a build. */
@NullMarked
package dev.multipaxos.reports;

import org.jspecify.annotations.NullMarked;
