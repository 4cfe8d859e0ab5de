/// The status that nodes and the cluster report.
package io.lumeo.cluster.protocol.status;
