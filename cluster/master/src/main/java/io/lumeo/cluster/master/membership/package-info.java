/// Enrollment of nodes and failure detection.
package io.lumeo.cluster.master.membership;
