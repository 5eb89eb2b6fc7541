import { planPreparation } from './probe.js';
import { parseLogin } from './targets.js';

const plan = (hello: string, slots?: number) => planPreparation(hello, { ...parseLogin('lab', ''), slots }, 'x86_64');

describe('a host', () => {
  it('gets only the programs that it lacks', () => {
    expect(plan('x86_64 - glibc 2.28')).toEqual({ uploads: ['node', 'python'], mayLackMount: false });
    expect(plan('x86_64 -,nomount glibc 2.28').mayLackMount).toBe(true);
    expect(plan('x86_64 -,python glibc 2.41').uploads).toEqual(['node']);
  });

  it('needs its own programs with an old C library or another processor', () => {
    expect(() => plan('x86_64 -,python glibc 2.17')).toThrow(
      'Node.js, and an upload needs glibc 2.28, but it has 2.17',
    );
    expect(() => plan('x86_64')).toThrow('another C library');
    expect(() => plan('aarch64 -,node glibc 2.36')).toThrow('Python, and its processor is aarch64');
    expect(plan('x86_64 -,node,python ').mountObstacle).toBeUndefined();
    expect(plan('aarch64 -,node,python glibc 2.36').mountObstacle?.reason).toContain('its processor is aarch64');
  });

  it('is refused as a login node of Slurm, unless it is given slots', () => {
    expect(() => plan('x86_64 -,node,python,sbatch glibc 2.36')).toThrow('sbatch');
    expect(plan('x86_64 -,node,python,sbatch glibc 2.36', 2).uploads).toEqual([]);
  });
});
