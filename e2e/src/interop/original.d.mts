export declare function originalPeer(repository: string): Promise<string[]>;
