/// The leader's term, proposals and administrative requests.
package io.lumeo.cluster.master.leader;
