package dev.multipaxos.service;

import dev.multipaxos.StateMachineWrapper;

/** A wrapper of the test kit, which calls the optional interfaces of its delegate itself, and so need not have them. */
public interface SimulatorWrapper extends StateMachineWrapper {}
