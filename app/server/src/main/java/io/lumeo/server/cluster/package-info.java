/// The commands that create, run and restore the nodes of a cluster.
package io.lumeo.server.cluster;
