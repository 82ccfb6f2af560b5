# Fails with a CMake that is too old for this project.
cmake_minimum_required(VERSION 4.4)
