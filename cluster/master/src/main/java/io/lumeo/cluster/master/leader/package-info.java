/// Assembles the leader's components, routes requests to them and reports their status.
package io.lumeo.cluster.master.leader;
