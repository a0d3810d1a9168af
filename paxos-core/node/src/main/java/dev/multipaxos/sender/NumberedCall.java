package dev.multipaxos.sender;

/** A call that waits for the outcome of a command and knows the command's sequence number. */
public interface NumberedCall {

    /** {@return the sequence number in the session; 0 until a number is assigned} */
    long sequence();
}
