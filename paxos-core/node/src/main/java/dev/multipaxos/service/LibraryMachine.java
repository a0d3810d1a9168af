package dev.multipaxos.service;

/**
 * A state machine of the library whose responses can change between versions, without a change in the application. One
 * that does not implement this interface has the format 0.
 */
public interface LibraryMachine {
    /** {@return a number that changes whenever the same commands may give other encoded responses} */
    int responseFormat();
}
