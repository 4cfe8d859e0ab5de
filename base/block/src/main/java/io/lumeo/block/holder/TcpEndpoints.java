package io.lumeo.block.holder;

/// The ends of a remote guest's latest connection. The client's address is the holder's host.
///
/// @param serverAddress an IPv4 or IPv6 literal
public record TcpEndpoints(String serverAddress, int serverPort, int clientPort) {}
