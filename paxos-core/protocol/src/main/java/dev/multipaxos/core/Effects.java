package dev.multipaxos.core;

/**
 * The actions that a {@link Replica} requests. The replica calls these methods in order while it processes an input. An
 * implementation must not call back into the replica.
 */
public interface Effects {

    /**
     * Sends a message. A {@link Message.Binding} is held until all previously appended records are durable. Any other
     * message is sent immediately.
     *
     * @param to the receiver; a message to the replica itself is delivered as {@link Input.Received}
     */
    void send(int to, Message message);

    /**
     * Appends a record after all earlier records. The record does not have to be made durable until a later {@link
     * Message.Binding} is waiting to be sent.
     */
    void append(Record record);

    /**
     * Applies the next chosen slot. Slots arrive in order, without gaps. The driver (the code that runs the replica and
     * implements this interface) later responds with {@link Input.Executed}.
     *
     * @param value the chosen value
     */
    void execute(long slot, Value value);

    /**
     * Reports that a read may run as soon as the state machine has applied the given slot.
     *
     * @param token identifies the read
     */
    void readReady(long token, long slot);

    /**
     * Reports that a read cannot be served, because this replica is not the leader or lost leadership before confirming
     * the read.
     *
     * @param token identifies the read
     */
    void readRefused(long token);

    /**
     * Reads chosen values that a peer has requested and that are no longer in memory. The driver normally responds with
     * {@link Input.LogRead}. If the driver does not respond, the peer repeats its request.
     *
     * @param to the peer
     * @param fromSlot the first requested slot
     * @param toSlot the last requested slot; all slots in the range are chosen
     * @param maxBytes the approximate maximum payload of the response; at least one value is sent regardless of its
     *     size
     */
    void readLog(int to, long fromSlot, long toSlot, int maxBytes);
}
