/// The NBD server: listeners, negotiation and transmission.
package io.lumeo.nbd.server;
