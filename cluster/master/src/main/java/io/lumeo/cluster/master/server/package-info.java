/// The entry point, which follows elections and passes requests to the current role.
package io.lumeo.cluster.master.server;
