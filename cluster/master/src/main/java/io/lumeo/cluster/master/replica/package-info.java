/// Operations on the replicas of one extent, which both leases and repair use.
package io.lumeo.cluster.master.replica;
