package com.example.boxoffice;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Codec;

/** A request to the box office. */
public record Request(Action action, String seat, String guest) {

    public enum Action {
        BOOK,
        CANCEL,
        ASK
    }

    private static final String FORMAT = "1"; // lets a later release add fields and still read old requests

    /** Serializes requests for the network and the disk. */
    static final Codec<Request> CODEC = Codec.of(Request::toBytes, Request::of);

    public Request {
        if (seat.contains("\t")) {
            throw new IllegalArgumentException("a seat name must not contain a tab");
        }
    }

    private byte[] toBytes() {
        return String.join("\t", FORMAT, action.name(), seat, guest).getBytes(UTF_8);
    }

    private static Request of(byte[] bytes) {
        String[] fields = new String(bytes, UTF_8).split("\t", 4);
        if (!fields[0].equals(FORMAT)) {
            throw new IllegalArgumentException("a request of format " + fields[0] + " cannot be read");
        }
        return new Request(Action.valueOf(fields[1]), fields[2], fields[3]);
    }
}
